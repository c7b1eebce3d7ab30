/**
 * Client reads and writes.
 * Spec: specs/replication/Replication.tla.
 *
 * A condition is evaluated on the whole log, including uncommitted writes, so that writes can be
 * pipelined. A failed condition is therefore a strong read of uncommitted state. Requests may be
 * duplicated and delayed, but no write is logged twice.
 *
 * `applied` reads the item store: it returns the value of a key after the commands up to `commit`,
 * or null. The driver must apply committed commands before it runs a step that reads.
 */
import type { KeyValue } from './commandLog.ts';
import { isStorage, others, ownPromise, progressed, serving, valueAt, write } from './operators.ts';
import type { Accept, State, Step, Waiting } from './state.ts';

export type Applied = (key: string) => string | null;

/** The deduplication table: maps the IDs of the most recent writes in the log to their slots. */
export interface KnownCalls {
  slotOf(call: string): number | undefined;
  /** The IDs of the writes up to this slot may have been evicted. */
  readonly forgotten: number;
}

export interface Decided {
  readonly value: string | null;
  /** The value to return to the client once the write is chosen. */
  readonly answer: string | null;
  /** Further keys to write atomically. */
  readonly also?: readonly KeyValue[] | undefined;
}

/**
 * Computes a write from the key's current value (null if absent), or returns undefined to reject
 * it. The result may depend only on that value, the write's slot, and other keys of the group,
 * which the third argument reads.
 */
export type Decide = (
  seen: string | null,
  slot: number,
  look: (key: string) => string | null,
) => Decided | undefined;

interface Given {
  /** The new value; null deletes the key. */
  readonly value: string | null;
  /** The value that the key must have; null if it must be absent. */
  readonly condition?: { readonly expected: string | null };
}

export interface Decides {
  readonly decide: Decide;
  /** True if `decide` ignores the key's current value, so that the leader need not read it. */
  readonly isPlain?: boolean;
}

export type PutArgs = PutCall & (Given | Decides);

interface PutCall {
  readonly call: string;
  readonly key: string;
  readonly applied: Applied;
  readonly known: KnownCalls;
  /**
   * A lower bound on the number of slots that were chosen when the client made the call. Undefined
   * if that is unknown, in which case the request never expires.
   */
  readonly since?: number;
}

/** Expresses a literal write, with or without a condition, as a `Decide` function. */
function decideOf(args: PutArgs): Decide {
  if ('decide' in args) return args.decide;
  const { value, condition } = args;
  const isRight = (seen: string | null): boolean =>
    condition === undefined || seen === condition.expected;
  return (seen) => (isRight(seen) ? { value, answer: null } : undefined);
}

/**
 * The leader appends a write, and sends it to the other members in parallel with its own fsync. The
 * action is disabled for a duplicate of a logged write (see `recognize`), and for a request so old
 * that the deduplication table may have evicted it.
 */
export function put(state: State, args: PutArgs): Step | undefined {
  if (state.phase !== 'leader') return undefined;
  if (!ownPromise(state)) return undefined;
  const { call, key, known, since = Infinity } = args;
  if (known.slotOf(call) !== undefined || since < known.forgotten) return undefined;
  const looks = 'decide' in args ? args.isPlain !== true : args.condition !== undefined;
  const seen = looks ? valueAt(state, key, args.applied) : null;
  const slot = state.log.length + 1;
  const decided = decideOf(args)(seen, slot, (other) => valueAt(state, other, args.applied));
  if (decided === undefined) {
    const failed: Waiting = { call, slot: state.log.length, ok: false, value: seen };
    return { state: { ...state, waiting: [...state.waiting, failed] }, outputs: [] };
  }
  const { value, also = [] } = decided;
  const own = { kind: 'write', call, key, value } as const;
  const command = also.length === 0 ? own : { also, ...own };
  const taken: Waiting = { call, slot, ok: true, value: decided.answer };
  const message: Accept = { type: 'accept', ballot: state.ballot, slot, command };
  return write(
    progressed(state, { waiting: [...state.waiting, taken] }),
    { log: state.log.append(command) },
    [],
    [{ kind: 'send', to: others(state), message }],
  );
}

/** Handles a retry of a write that is already in the leader's log: it gets that entry's outcome. */
export function recognize(
  state: State,
  args: { readonly call: string; readonly known: KnownCalls },
): Step | undefined {
  if (state.phase !== 'leader' || !ownPromise(state)) return undefined;
  const { call, known } = args;
  const slot = known.slotOf(call);
  if (slot === undefined) return undefined;
  const found: Waiting = { call, slot, ok: true, value: null };
  const before = state.waiting.filter((waiting) => waiting.slot <= slot);
  const after = state.waiting.filter((waiting) => waiting.slot > slot);
  return { state: { ...state, waiting: [...before, found, ...after] }, outputs: [] };
}

/**
 * Replies to a write once its slot is chosen, in slot order. A failed condition is reported only
 * while the leader holds the lease, because a newer leader may have changed the value.
 */
export function reply(state: State, args: { call: string; nowMs: number }): Step | undefined {
  const answer = state.waiting.find((waiting) => waiting.call === args.call);
  if (answer === undefined) return undefined;
  if (answer.slot > state.commit) return undefined;
  if (!answer.ok && !serving(state, args.nowMs)) return undefined;
  if (state.waiting.some((waiting) => waiting.slot < answer.slot)) return undefined;
  return {
    state: progressed(state, { waiting: state.waiting.filter((waiting) => waiting !== answer) }),
    outputs: [
      {
        kind: 'reply',
        call: answer.call,
        status: answer.ok ? 'ok' : 'failed',
        value: answer.value,
      },
    ],
  };
}

export interface ReadArgs {
  readonly call: string;
  readonly key: string;
  readonly applied: Applied;
}

/** The serving leader answers a read from its committed state. */
export function strongRead(state: State, args: ReadArgs & { nowMs: number }): Step | undefined {
  if (!serving(state, args.nowMs)) return undefined;
  return read(state, args);
}

/** Any storage replica answers an eventually consistent read from its committed state. */
export function eventualRead(state: State, args: ReadArgs): Step | undefined {
  if (!isStorage(state)) return undefined;
  return read(state, args);
}

function read(state: State, args: ReadArgs): Step {
  const value = args.applied(args.key);
  return { state, outputs: [{ kind: 'reply', call: args.call, status: 'ok', value }] };
}
