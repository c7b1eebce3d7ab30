/**
 * Converts the states before and after a transaction step to the values that TransactionStep.tla
 * uses. That spec sees one item and one ledger entry, and identifies a transaction by the number
 * `t`, which is derived from its timestamp (`stamp`).
 *
 * Invariants:
 * - Timestamps keep their order.
 * - Two values are equal in the spec exactly if they are equal in the region.
 */
import type { TlaValue } from '../../../conformance/tla/value/value.ts';
import type { Decision, Entry, Stamp, State } from '../../../src/protocol/transaction.ts';
import type { Progress } from './progress.ts';

export type View = Readonly<Record<string, TlaValue>>;

/** In the order of `Kinds` in the spec. */
const operationKinds = ['put', 'insert', 'delete', 'check'] as const;

/** What a transaction does to an item. `value` is the value of a put. */
export interface Op {
  readonly kind: (typeof operationKinds)[number];
  readonly value?: string;
}

/** A transactional read of one item: the rounds done, the value seen, and any write since then. */
export interface ReadState {
  readonly round: 0 | 1 | 2;
  readonly value: string | null;
  readonly isWritten: boolean;
}

/** All the state that one step concerns, either before or after the step. */
export interface StepState {
  readonly item: State;
  /** The transaction's entry in the ledger. */
  readonly entry: Entry | undefined;
  readonly nowMs: number;
  readonly tx: Progress;
  readonly read: ReadState;
  /** The number of writes to the item outside a transaction. */
  readonly writes: 0 | 1;
  /**
   * Set once a split has moved the item to a child: the parent's timestamp floor, which is the
   * timestamp that all its absent items share.
   */
  readonly parentFloor?: Stamp;
}

/** The spec action that a step should be, and its arguments. */
export interface Claim {
  readonly action: string;
  /** The timestamp of the step's transaction, or '' if it has none. */
  readonly stamp: Stamp;
  readonly key?: string;
  readonly op?: Op;
  readonly decision?: Decision;
  /** Whether the step was taken by a group that does not own its key. */
  readonly isOnNonOwner?: boolean;
}

export interface ClaimedStep {
  readonly claim: Claim;
  readonly before: StepState;
  readonly after: StepState;
}

/** Maps the timestamps, keys and values of one step to the small integers that the spec uses. */
class Numbering {
  readonly t: number;
  /** The step's own key comes first. */
  readonly keys: readonly string[];
  readonly #claim: Claim;
  readonly #stamps: readonly Stamp[];
  readonly #values = new Map<string, number>();

  constructor({ claim, before, after }: ClaimedStep) {
    const stamps = [before, after].flatMap(({ item, entry }) => [
      item.stamp,
      item.floor,
      item.lock?.stamp ?? '',
      entry?.stamp ?? '',
    ]);
    this.#claim = claim;
    this.#stamps = [...new Set(['', claim.stamp, ...stamps])].sort();
    this.t = this.stamp(claim.stamp);
    this.keys = [...new Set([...(claim.key === undefined ? [] : [claim.key]), ...after.tx.keys])];
    if (claim.op?.value !== undefined) this.#values.set(claim.op.value, this.t);
  }

  /** The tens give the rank of the timestamp, and the last digit its operation on the item. */
  stamp(stamp: Stamp = ''): number {
    const { stamp: ownStamp, op } = this.#claim;
    const kind = stamp === ownStamp && op !== undefined ? operationKinds.indexOf(op.kind) : 0;
    return 10 * this.#stamps.indexOf(stamp) + kind;
  }

  value(value: string | null = null): number {
    if (value === null) return 0;
    if (!this.#values.has(value)) this.#values.set(value, this.#values.size + 1);
    return this.#values.get(value)!;
  }

  numbersOf(keys: Iterable<string>): ReadonlySet<number> {
    return new Set([...keys].map((key) => this.keys.indexOf(key) + 1));
  }
}

function viewOf(state: StepState, numbering: Numbering): View {
  const { item, entry, nowMs, tx, read, writes, parentFloor } = state;
  const hasMoved = parentFloor !== undefined;
  const { t } = numbering;
  const forTransaction = (value: TlaValue): TlaValue => new Map([[t, value]]);
  return {
    items: [
      {
        value: numbering.value(item.value),
        stamp: numbering.stamp(item.stamp),
        lock: numbering.stamp(item.lock?.stamp),
        staged: numbering.value(item.lock?.staged),
      },
    ],
    owner: [hasMoved ? 2 : 1],
    floors: (hasMoved ? [parentFloor, item.floor] : [item.floor, '']).map((each) =>
      numbering.stamp(each),
    ),
    ledger: [
      { stamp: numbering.stamp(entry?.stamp), state: entry?.state ?? 'none', at: entry?.atMs ?? 0 },
    ],
    now: nowMs,
    phase: forTransaction(tx.phase),
    votes: forTransaction(numbering.keys.map((key) => tx.votes.get(key) ?? 'none')),
    sent: forTransaction(tx.sent),
    released: forTransaction(numbering.numbersOf(tx.released)),
    writes,
    reads: [{ ...read, value: numbering.value(read.value) }],
    // No guard depends on the time of the commit.
    commits: new Set(tx.sent.has('commit') ? [{ tx: t, at: nowMs }] : []),
    // A placeholder for a history variable that no guard reads.
    moments: new Set([0]),
  };
}

export function statesOf(claimed: ClaimedStep): readonly [View, View] {
  const numbering = new Numbering(claimed);
  const [before, after] = [viewOf(claimed.before, numbering), viewOf(claimed.after, numbering)];
  const { action, decision = 'none', isOnNonOwner = false } = claimed.claim;
  const claim = {
    action,
    t: numbering.t,
    keys: numbering.numbersOf(claimed.after.tx.keys),
    // The spec's parameters: the decision, the group (1 is the owner) and the written value.
    d: decision,
    g: isOnNonOwner ? 2 : 1,
    v: numbering.value(claimed.after.item.value),
  };
  return [
    { ...before, claim },
    { ...after, claim },
  ];
}
