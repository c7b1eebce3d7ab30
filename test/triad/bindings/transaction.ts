/**
 * Checks src/protocol/transaction.ts, two-phase commit with timestamp ordering, against
 * specs/transaction/Transaction.tla. Each action returns the next state, or undefined if it is
 * disabled. `t` numbers a transaction, `k` a key and `g` a group, all from 1. `d` is a decision and
 * `v` a value, where 0 deletes.
 *
 * - A stamp is a transaction's timestamp. All coordinators read the same time from their clocks, so
 *   stamps are ordered by `t`.
 * - A group's floor is the stamp of all its items that store none of their own.
 * - The ledger records each transaction's state under its idempotency token.
 */
import { defineBinding } from '../../../conformance/project/binding/binding.ts';
import * as transaction from '../../../src/protocol/transaction.ts';
import type {
  DecidedEntry,
  Decision,
  Entry,
  Stamp,
  State,
} from '../../../src/protocol/transaction.ts';
import { contentKey } from './contentKey.ts';
import { advance, ownsItem, split } from './transaction/environment.ts';
import type { Bounds, Progress, KeyRead, World } from './transaction/environment.ts';

type TxArgs = { readonly t: number };
type KeyArgs = { readonly k: number };

const stampFor = (t: number): Stamp => transaction.stamp(1, String(t));
/** Returns the number of the transaction with this stamp, or 0 for no stamp. */
const txOf = (stamp = ''): number => Number(stamp.split('-')[1] ?? 0);

const keysOf = ({ bounds }: World, t: number): readonly number[] =>
  bounds.Ops[t - 1]!.flatMap((op, i) => (op === 'none' ? [] : i + 1));

function itemAt({ items, floors, owner }: World, k: number): State {
  return { ...items[k - 1]!, floor: floors[owner[k - 1]! - 1]! };
}

function withRead(world: World, k: number, change: Partial<KeyRead>): World {
  return { ...world, reads: world.reads.with(k - 1, { ...world.reads[k - 1]!, ...change }) };
}

/** Stores an item and its group's floor, and notes a change between the two rounds of a read. */
function withItem(world: World, k: number, { floor, ...item }: State): World {
  const floors = world.floors.with(world.owner[k - 1]! - 1, floor);
  const next = { ...world, floors, items: world.items.with(k - 1, item) };
  const isWritten = world.reads[k - 1]!.round === 1 && item.value !== world.items[k - 1]!.value;
  return isWritten ? withRead(next, k, { isWritten }) : next;
}

const entryOf = ({ ledger, bounds }: World, t: number): Entry | undefined =>
  ledger[bounds.Tokens[t - 1]! - 1];

function withEntry(world: World, t: number, entry: Entry | undefined): World {
  return { ...world, ledger: world.ledger.with(world.bounds.Tokens[t - 1]! - 1, entry) };
}

function withTx(world: World, t: number, change: Partial<Progress>): World {
  return { ...world, txs: world.txs.with(t - 1, { ...world.txs[t - 1]!, ...change }) };
}

function begin(world: World, { t }: TxArgs): World | undefined {
  if (world.txs[t - 1]!.phase !== 'new') return undefined;
  const entry = transaction.begin(entryOf(world, t), stampFor(t), world.now);
  return entry && withTx(withEntry(world, t, entry), t, { phase: 'preparing' });
}

/**
 * Returns the value that an operation would leave: null if it deletes, and undefined if its
 * condition fails.
 */
function stagedValue(op: string, t: number, value: string | null): string | null | undefined {
  if (op === 'check') return value ?? undefined;
  if (op === 'insert' && value !== null) return undefined;
  return op === 'delete' ? null : String(t);
}

function prepare(world: World, { t, k }: TxArgs & KeyArgs): World | undefined {
  const { phase, votes } = world.txs[t - 1]!;
  if (phase === 'new' || !keysOf(world, t).includes(k)) return undefined;
  const item = itemAt(world, k);
  const staged = stagedValue(world.bounds.Ops[t - 1]![k - 1]!, t, item.value);
  const { state, vote } = transaction.prepare(item, stampFor(t), staged);
  const newVotes = phase === 'preparing' ? votes.with(k - 1, vote === 'yes' ? vote : 'no') : votes;
  return withTx(withItem(world, k, state), t, { votes: newVotes });
}

function withDecision(world: World, t: number, entry: DecidedEntry): World {
  const sent = new Set([...world.txs[t - 1]!.sent, entry.state]);
  return withTx(withEntry(world, t, entry), t, { sent });
}

function decide(world: World, { t }: TxArgs): World | undefined {
  const { phase, votes } = world.txs[t - 1]!;
  const itemVotes = keysOf(world, t).map((k) => votes[k - 1]);
  if (phase !== 'preparing' || itemVotes.includes('none')) return undefined;
  const entry = transaction.decide(entryOf(world, t), stampFor(t), !itemVotes.includes('no'));
  const decided = { phase: 'decided', votes: votes.map(() => 'none') } as const;
  return entry && withTx(withDecision(world, t, entry), t, decided);
}

/** Another coordinator presumes that the first has failed, and proposes to cancel. */
function recover(world: World, { t }: TxArgs): World | undefined {
  if (!world.bounds.Recovered.has(t)) return undefined;
  const entry = transaction.recover(entryOf(world, t), stampFor(t));
  return entry && withDecision(world, t, entry);
}

/**
 * Phase 2: the decision reaches an item, which applies or discards its staged value and unlocks.
 */
function release(
  world: World,
  { t, k, d, g }: TxArgs & KeyArgs & { readonly d: Decision; readonly g: number },
): World | undefined {
  const { sent, released } = world.txs[t - 1]!;
  if (!sent.has(d) || !keysOf(world, t).includes(k) || !ownsItem(world, g, k)) return undefined;
  const item = transaction.release(itemAt(world, k), stampFor(t), d);
  return withTx(withItem(world, k, item), t, {
    released: new Set([...released, k].sort((a, b) => a - b)),
  });
}

function finish(world: World, { t }: TxArgs): World | undefined {
  if (world.txs[t - 1]!.released.size < keysOf(world, t).length) return undefined;
  const entry = transaction.finish(entryOf(world, t), stampFor(t), world.now);
  return entry === undefined ? undefined : withEntry(world, t, entry ?? undefined);
}

/** The ledger forgets an idempotency token whose retention time has passed. */
function forget(world: World, { token }: { readonly token: number }): World | undefined {
  const time = { nowMs: world.now, keptMs: world.bounds.Kept };
  if (!transaction.forget(world.ledger[token - 1], time)) return undefined;
  return { ...world, ledger: world.ledger.with(token - 1, undefined) };
}

function write(world: World, { k, v }: KeyArgs & { readonly v: number }): World | undefined {
  if (world.writes >= world.bounds.WritesMax) return undefined;
  const item = transaction.write(itemAt(world, k), v === 0 ? null : String(v));
  return item && { ...withItem(world, k, item), writes: world.writes + 1 };
}

/** The first round of a read-only transaction reads an item. */
function read(world: World, { k }: KeyArgs): World | undefined {
  if (!world.bounds.ReadKeys.has(k) || world.reads[k - 1]!.round !== 0) return undefined;
  const value = transaction.read(itemAt(world, k));
  return value === undefined ? undefined : withRead(world, k, { round: 1, value: Number(value) });
}

/** The second round confirms that the item is unlocked and unchanged. */
function confirm(world: World, { k }: KeyArgs): World | undefined {
  const { round, isWritten } = world.reads[k - 1]!;
  const isFirstRoundDone = [...world.bounds.ReadKeys].every(
    (other) => world.reads[other - 1]!.round > 0,
  );
  const isUnchanged =
    round === 1 && isFirstRoundDone && transaction.confirm(itemAt(world, k), isWritten);
  return isUnchanged ? withRead(world, k, { round: 2 }) : undefined;
}

export const transactionBinding = defineBinding<World>({
  name: 'transaction',
  spec: 'specs/transaction/Transaction.tla',
  key: contentKey,
  hidden: ['commits', 'moments'],
  init: (constants) => {
    const bounds = constants as unknown as Bounds;
    const perKey = <T>(value: T): readonly T[] => bounds.Ops[0]!.map(() => value);
    const { floor, ...item } = transaction.init;
    const tx: Progress = {
      phase: 'new',
      votes: perKey('none'),
      sent: new Set(),
      released: new Set(),
    };
    return {
      bounds,
      items: perKey(item),
      owner: perKey(1),
      floors: [floor, floor],
      ledger: bounds.Ops.map(() => undefined),
      now: 0,
      txs: bounds.Ops.map(() => tx),
      writes: 0,
      reads: perKey({ round: 0, value: 0, isWritten: false }),
    };
  },
  view: ({ items, owner, floors, ledger, now, txs, writes, reads }) => ({
    items: items.map(({ value, stamp, lock }) => ({
      value: Number(value),
      stamp: txOf(stamp),
      lock: txOf(lock?.stamp),
      staged: Number(lock?.staged ?? 0),
    })),
    owner,
    floors: floors.map((floor) => txOf(floor)),
    ledger: ledger.map((entry) => ({
      stamp: txOf(entry?.stamp),
      state: entry?.state ?? 'none',
      at: entry?.atMs ?? 0,
    })),
    now,
    phase: txs.map(({ phase }) => phase),
    votes: txs.map(({ votes }) => votes),
    sent: txs.map(({ sent }) => sent),
    released: txs.map(({ released }) => released),
    writes,
    reads: reads.map((each) => ({ ...each })),
  }),
  actions: {
    Begin: begin,
    Prepare: prepare,
    Decide: decide,
    Recover: recover,
    Release: release,
    Finish: finish,
    Forget: forget,
    Write: write,
    Read: read,
    Confirm: confirm,
    Split: split,
    Advance: advance,
  },
});
