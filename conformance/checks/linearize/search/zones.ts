/**
 * Decides linearizability without a search for a history of only reads and writes in which no value
 * is written twice (Gibbons and Korach, "Testing shared memories", 1997).
 *
 * The write of a value and its reads must be consecutive in any linearization. The value's zone is
 * the interval between the first return and the last call among those operations. If the first
 * return comes earlier, it is a forward zone, and the register holds the value throughout.
 * Otherwise it is a backward zone, and the operations fit at any one point inside it. A write that
 * is never read has its own zone, from its call to its return.
 *
 * The history is linearizable exactly when no read ends before its write starts, no two forward
 * zones overlap, and no backward zone lies inside a forward one. One O(n) sweep over the calls and
 * returns checks this.
 *
 * A state is a register value. `machine.known` gives, for each kind of operation (effect), the
 * state that it requires (`needs`) and the state that it writes (`sets`), or -1. All values that no
 * operation reads share the state `unread`. A partition numbers its `definite` (successfully
 * completed) operations first, and then its info operations, whose outcome is unknown.
 */
import type { KnownEffects, Machine, Partition } from '../model.ts';
import { yieldMask, type Coroutine } from '../coroutine.ts';

export interface ZoneClash {
  /** The operations that together form a violation, by their numbers in the partition. */
  readonly operations: readonly number[];
  readonly state: number;
  /** The conflicting value. It equals `state` if a read ends before its write starts. */
  readonly other: number;
}

interface Zones {
  /**
   * For each state (register value): the times of its first return and its last call, and the
   * operations to which they belong. Times are entries: positions in the time-ordered list of calls
   * and returns.
   */
  readonly firstReturn: Int32Array;
  readonly lastCall: Int32Array;
  readonly firstReturnOp: Int32Array;
  readonly lastCallOp: Int32Array;
  readonly writer: Int32Array;
}

/**
 * Returns a violation, null if the partition is linearizable, or undefined if this algorithm does
 * not apply.
 */
export function* findZoneClash(
  partition: Partition,
  machine: Machine,
): Coroutine<ZoneClash | null | undefined> {
  const { known } = machine;
  if (known === undefined) return undefined;
  const writer = yield* uniqueWriters(partition, machine, known);
  if (writer === undefined) return undefined;
  const zones = yield* buildZones(partition, machine, known, writer);
  return 'operations' in zones ? zones : yield* sweep(partition, machine, known, zones);
}

/**
 * Returns the only writer of each state, or -1 if it has none. Returns undefined unless all
 * operations are reads or writes of unique values. Writes of values that are never read, which
 * share the `unread` state, need not be unique.
 */
function* uniqueWriters(
  partition: Partition,
  machine: Machine,
  known: KnownEffects,
): Coroutine<Int32Array | undefined> {
  const writer = new Int32Array(known.states).fill(-1);
  for (let op = 0; op < partition.rows.length; op += 1) {
    if ((op & yieldMask) === yieldMask) yield;
    const effect = machine.effect[op] as number;
    if (effect < 0) continue;
    const writtenState = known.sets[effect] as number;
    const requiredState = known.needs[effect] as number;
    if (writtenState === -1) {
      if (requiredState === -1 || machine.pure[effect] !== 1) return undefined;
    } else {
      if (requiredState !== -1) return undefined;
      if (writtenState === known.unread) continue;
      if (writer[writtenState] !== -1 || writtenState === machine.initial) return undefined;
      writer[writtenState] = op;
    }
  }
  return writer;
}

function* buildZones(
  partition: Partition,
  machine: Machine,
  known: KnownEffects,
  writer: Int32Array,
): Coroutine<Zones | ZoneClash> {
  const { definite, callEntry, returnEntry, infoAt } = partition;
  const firstReturn = new Int32Array(known.states).fill(2 * definite);
  const lastCall = new Int32Array(known.states).fill(-1);
  const firstReturnOp = new Int32Array(known.states).fill(-1);
  const lastCallOp = new Int32Array(known.states).fill(-1);
  firstReturn[machine.initial] = -1;
  for (let op = 0; op < definite; op += 1) {
    if ((op & yieldMask) === yieldMask) yield;
    const effect = machine.effect[op] as number;
    const isRead = known.sets[effect] === -1;
    const state = (isRead ? known.needs[effect] : known.sets[effect]) as number;
    if (state === known.unread) continue;
    const call = callEntry[op] as number;
    const opReturn = returnEntry[op] as number;
    if (isRead && state !== machine.initial) {
      const write = writer[state] as number;
      const writeCall =
        write === -1 ? opReturn : write < definite ? callEntry[write] : infoAt[write - definite];
      if (write === -1 || (writeCall as number) > opReturn) {
        return { operations: write === -1 ? [op] : [op, write], state, other: state };
      }
    }
    if (opReturn < (firstReturn[state] as number)) {
      firstReturn[state] = opReturn;
      firstReturnOp[state] = op;
    }
    if (call > (lastCall[state] as number)) {
      lastCall[state] = call;
      lastCallOp[state] = op;
    }
  }
  return { firstReturn, lastCall, firstReturnOp, lastCallOp, writer };
}

function* sweep(
  partition: Partition,
  machine: Machine,
  known: KnownEffects,
  zones: Zones,
): Coroutine<ZoneClash | null> {
  const { firstReturn, lastCall } = zones;
  const { entryOp, infoAt, definite } = partition;
  let currentState = machine.initial;
  let currentZoneEnd = lastCall[machine.initial] as number;
  for (let entry = 0; entry < entryOp.length; entry += 1) {
    if ((entry & yieldMask) === yieldMask) yield;
    // A call is stored as its operation's number, and a return as the complement (~) of that.
    const opOrComplement = entryOp[entry] as number;
    const effect = machine.effect[opOrComplement < 0 ? ~opOrComplement : opOrComplement] as number;
    const writtenState = known.sets[effect] as number;
    const state = writtenState === -1 ? (known.needs[effect] as number) : writtenState;
    if (writtenState === known.unread) {
      if (opOrComplement >= 0 && (partition.returnEntry[opOrComplement] as number) < currentZoneEnd)
        return unreadWriteClash(zones, currentState, writtenState, opOrComplement);
      continue;
    }
    const zoneFirstReturn = firstReturn[state] as number;
    const zoneLastCall = lastCall[state] as number;
    if (state === currentState) continue;
    if (opOrComplement < 0 && entry === zoneFirstReturn && zoneFirstReturn < zoneLastCall) {
      if (entry < currentZoneEnd) return clashBetween(zones, currentState, state);
      currentState = state;
      currentZoneEnd = zoneLastCall;
    } else if (
      opOrComplement >= 0 &&
      entry === zoneLastCall &&
      zoneLastCall < zoneFirstReturn &&
      zoneFirstReturn < currentZoneEnd
    ) {
      return clashBetween(zones, currentState, state);
    } else if (entry === zoneFirstReturn && zoneFirstReturn < currentZoneEnd) {
      // A write with an unknown outcome has no entry, but its call may be the last one of its zone.
      const infoIndex = (zones.writer[state] as number) - definite;
      const isCalledInside =
        infoIndex >= 0 && (infoAt[infoIndex] as number) > (firstReturn[currentState] as number);
      if (isCalledInside) return clashBetween(zones, currentState, state);
    }
  }
  return null;
}

/**
 * Reports a write that is never read and that lies entirely inside another value's forward zone.
 */
function unreadWriteClash(
  zones: Zones,
  state: number,
  unreadState: number,
  write: number,
): ZoneClash {
  const { operations } = clashBetween(zones, state, state);
  return { operations: [...operations, write], state, other: unreadState };
}

function clashBetween(zones: Zones, state: number, other: number): ZoneClash {
  const involvedOps = [state, other].flatMap((zoneState) => [
    zones.writer[zoneState] as number,
    zones.firstReturnOp[zoneState] as number,
    zones.lastCallOp[zoneState] as number,
  ]);
  return { operations: [...new Set(involvedOps)].filter((op) => op !== -1), state, other };
}
