/**
 * Client calls. A condition is evaluated on pending writes, so that writes can
 * be pipelined; one that fails is a strong read of pending state. Requests may
 * arrive again, and late: no write stands in the log twice.
 * Spec: specs/replication/Replication.tla, "Clients".
 *
 * `applied` reads the applied store: the value of a key after the commands up
 * to `commit`, or null. The driver applies before it lets a step read.
 */
import type { KeyValue } from './commandLog.ts';
import { isStorage, others, ownPromise, progressed, serving, valueAt, write } from './operators.ts';
import type { Accept, State, Step, Waiting } from './state.ts';

export type Applied = (key: string) => string | null;

/** The writes of the log by their calls: the last ones, as many as are remembered. */
export interface KnownCalls {
  slotOf(call: string): number | undefined;
  /** Of the slots up to this one the calls may be forgotten. */
  readonly forgotten: number;
}

export interface Decided {
  readonly value: string | null;
  /** What the call is told once the write is chosen. */
  readonly answer: string | null;
  readonly also?: readonly KeyValue[] | undefined;
}

/**
 * What a write makes of the value that is seen, null for none; undefined: it refuses. It follows from
 * that value, its own slot and other values of the group alone, which `look` gives.
 */
export type Decide = (
  seen: string | null,
  slot: number,
  look: (key: string) => string | null,
) => Decided | undefined;

interface Given {
  /** null deletes. */
  readonly value: string | null;
  /** The value that the key must have, null for none. */
  readonly condition?: { readonly expected: string | null };
}

export interface Decides {
  readonly decide: Decide;
  /** It does the same whatever is seen: nobody has to look. */
  readonly isPlain?: boolean;
}

export type PutArgs = PutCall & (Given | Decides);

interface PutCall {
  readonly call: string;
  readonly key: string;
  readonly applied: Applied;
  readonly known: KnownCalls;
  /**
   * So many slots were chosen, or more, when the call was made; undefined where nobody can tell:
   * such a request never expires.
   */
  readonly since?: number;
}

/** A value with a condition, or without one, is a case of a decision. */
function decideOf(args: PutArgs): Decide {
  if ('decide' in args) return args.decide;
  const { value, condition } = args;
  const isRight = (seen: string | null): boolean =>
    condition === undefined || seen === condition.expected;
  return (seen) => (isRight(seen) ? { value, answer: null } : undefined);
}

/**
 * The leader takes a write, and sends it to the members while its own fsync runs. What stands in
 * the log is not written again, nor what may stand where its call is forgotten.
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

/** The write stands in the leader's log: it is answered as that one. */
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
 * Answers a write once its slot is chosen, in slot order; a failed condition
 * under the lease only, since a newer leader may know better.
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

/** The serving leader answers from what it knows to be chosen. */
export function strongRead(state: State, args: ReadArgs & { nowMs: number }): Step | undefined {
  if (!serving(state, args.nowMs)) return undefined;
  return read(state, args);
}

/** Any storage replica answers from what it knows to be chosen. */
export function eventualRead(state: State, args: ReadArgs): Step | undefined {
  if (!isStorage(state)) return undefined;
  return read(state, args);
}

function read(state: State, args: ReadArgs): Step {
  const value = args.applied(args.key);
  return { state, outputs: [{ kind: 'reply', call: args.call, status: 'ok', value }] };
}
