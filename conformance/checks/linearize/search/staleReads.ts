/**
 * Finds, in one sweep in time order, an operation that needs a state that no linearization can
 * provide. This is the cheapest explanation of most real bugs. Suppose that operation r needs state
 * v, as a get of v or a cas (compare-and-set) from v does. A producer is an operation that could
 * produce v (`known.made` lists the states that each kind of operation, or effect, can produce).
 * There are three kinds of finding:
 *
 * - phantom: v has no producer.
 * - future: every producer was called after r returned.
 * - stale: let L be the last return of any producer that was called before r returned. A successful
 *   write of another value was called after L and returned before r was called. That write follows
 *   every producer and precedes r, so v was overwritten and could not be restored.
 *
 * The check is sound whether or not values are unique. Finding nothing does not prove that the
 * history is linearizable.
 */
import type { KnownEffects, Machine, Partition } from '../model.ts';
import { yieldMask, type Coroutine } from '../coroutine.ts';

export interface StaleRead {
  readonly kind: 'phantom' | 'future' | 'stale';
  readonly read: number;
  readonly state: number;
  /** The producer that returned last, or -1 if the state is the initial one or has no producer. */
  readonly producer: number;
  /** The write that overwrote the state, or -1 if there is none. */
  readonly overwriter: number;
}

/**
 * Tracks the completed write with the latest call, and the latest one that wrote a different state.
 * For any needed state, one of the two wrote something else.
 */
class LatestWrites {
  call = -1;
  op = -1;
  state = -1;
  otherCall = -1;
  otherOp = -1;

  add(call: number, op: number, state: number): void {
    if (state === this.state) {
      if (call > this.call) [this.call, this.op] = [call, op];
    } else if (call > this.call) {
      this.otherCall = this.call;
      this.otherOp = this.op;
      this.call = call;
      this.op = op;
      this.state = state;
    } else if (call > this.otherCall) [this.otherCall, this.otherOp] = [call, op];
  }
}

interface Sweep {
  readonly partition: Partition;
  readonly machine: Machine;
  readonly known: KnownEffects;
  /**
   * For each state, the latest return of any producer called so far. It is -1 for the initial state
   * and -2 for any other state, until a producer is called.
   */
  readonly lastReturn: Int32Array;
  readonly lastProducer: Int32Array;
  /** For each state, the first call of a producer whose outcome is unknown. */
  readonly firstInfo: Int32Array;
}

export function* findStaleRead(
  partition: Partition,
  machine: Machine,
): Coroutine<StaleRead | undefined> {
  const { known } = machine;
  if (known === undefined) return undefined;
  const lastReturn = new Int32Array(known.states).fill(-2);
  const lastProducer = new Int32Array(known.states).fill(-1);
  lastReturn[machine.initial] = -1;
  const firstInfo = firstInfoProducers(partition, machine, known);
  const sweep: Sweep = { partition, machine, known, lastReturn, lastProducer, firstInfo };
  const overwriters = new Int32Array(partition.definite);
  const latestWrites = new LatestWrites();
  for (let entry = 0; entry < partition.entryOp.length; entry += 1) {
    if ((entry & yieldMask) === yieldMask) yield;
    // A call is stored as its operation's number, and a return as the complement (~) of that.
    const opOrComplement = partition.entryOp[entry] as number;
    const op = opOrComplement < 0 ? ~opOrComplement : opOrComplement;
    const effect = machine.effect[op] as number;
    const neededState = known.needs[effect] as number;
    if (opOrComplement >= 0) {
      recordCall(sweep, op, effect);
      if (neededState !== -1)
        overwriters[op] =
          neededState === latestWrites.state ? latestWrites.otherOp : latestWrites.op;
      continue;
    }
    if (neededState !== -1) {
      const found = checkRead(sweep, op, neededState, overwriters[op] as number, entry);
      if (found !== undefined) return found;
    }
    if (machine.pure[effect] === 1) continue;
    const state = producedState(known, effect);
    if (state !== -1) latestWrites.add(partition.callEntry[op] as number, op, state);
  }
  return undefined;
}

/**
 * Returns the only relevant state that a write can produce, -2 if it produces none, or -1 if it can
 * produce several.
 */
function producedState(known: KnownEffects, effect: number): number {
  const from = known.offset[effect] as number;
  const producedCount = (known.offset[effect + 1] as number) - from;
  return producedCount === 0 ? -2 : producedCount === 1 ? (known.made[from] as number) : -1;
}

function recordCall(sweep: Sweep, op: number, effect: number): void {
  const { known, lastReturn, lastProducer, partition } = sweep;
  const returnEntry = partition.returnEntry[op] as number;
  const end = known.offset[effect + 1] as number;
  for (let at = known.offset[effect] as number; at < end; at += 1) {
    const state = known.made[at] as number;
    if (returnEntry < (lastReturn[state] as number)) continue;
    lastReturn[state] = returnEntry;
    lastProducer[state] = op;
  }
}

function checkRead(
  sweep: Sweep,
  read: number,
  state: number,
  overwriter: number,
  entry: number,
): StaleRead | undefined {
  const lastProducerReturn = sweep.lastReturn[state] as number;
  const firstInfoCall = sweep.firstInfo[state] as number;
  if (firstInfoCall <= entry) return undefined;
  const producer = sweep.lastProducer[state] as number;
  if (lastProducerReturn === -2) {
    const kind = hasProducer(sweep, state) ? 'future' : 'phantom';
    return { kind, read, state, producer: -1, overwriter: -1 };
  }
  if (overwriter === -1 || (sweep.partition.callEntry[overwriter] as number) < lastProducerReturn)
    return undefined;
  return { kind: 'stale', read, state, producer, overwriter };
}

function hasProducer({ partition, machine, known }: Sweep, state: number): boolean {
  for (let op = 0; op < partition.rows.length; op += 1) {
    const effect = machine.effect[op] as number;
    if (effect < 0) continue;
    const from = known.offset[effect] as number;
    if (known.made.subarray(from, known.offset[effect + 1]).includes(state)) return true;
  }
  return false;
}

/**
 * Returns, for each state, the time of the first call of an info operation (one with an unknown
 * outcome) that could produce it. Times are entries: positions in the time-ordered list of calls
 * and returns.
 */
function firstInfoProducers(
  partition: Partition,
  machine: Machine,
  known: KnownEffects,
): Int32Array {
  const first = new Int32Array(known.states).fill(0x7fffffff);
  for (let op = partition.definite; op < partition.rows.length; op += 1) {
    const effect = machine.effect[op] as number;
    if (effect < 0) continue;
    const at = partition.infoAt[op - partition.definite] as number;
    for (let i = known.offset[effect] as number; i < (known.offset[effect + 1] as number); i += 1) {
      const state = known.made[i] as number;
      if (at < (first[state] as number)) first[state] = at;
    }
  }
  return first;
}
