/**
 * Narrows the time intervals of operations using the order that their values force. If only one
 * operation produces a state, it precedes every operation that needs that state. Those consumers
 * then cannot take effect before the producer's call, and the producer has taken effect by the
 * first of their returns. A producer with an unknown outcome (an info operation) thus gets a return
 * time and becomes definite: it certainly took effect.
 *
 * This loses no linearization. In any legal order, the producer precedes the consumer. Give every
 * operation a linearization point within its interval, in that order. The producer's point is
 * before the consumer's, and therefore before the consumer's return, and the consumer's point is
 * after the producer's call. So the same order is legal with the narrower intervals. Narrower
 * intervals only add constraints, so no new order becomes legal. The same argument applies along a
 * chain, such as a sequence of appends.
 */
import type { KnownEffects, Machine, Partition } from '../model.ts';
import { buildEntries, sortedIndexes } from './partition.ts';
import { yieldMask, type Coroutine } from '../coroutine.ts';

/** Limits the passes, because a chain that runs against the call order needs one pass per link. */
const passesMax = 8;
const noProducer = -1;
const severalProducers = -2;

export interface NarrowedPartition {
  readonly partition: Partition;
  readonly machine: Machine;
}

/**
 * Returns the operations with narrower intervals, renumbered. Returns the original partition and
 * machine if no interval changes.
 */
export function* narrowIntervals(
  partition: Partition,
  machine: Machine,
): Coroutine<NarrowedPartition> {
  const { known: effectTables } = machine;
  if (effectTables === undefined) return { partition, machine };
  const { callEntry, returnEntry, infoAt, rows, definite } = partition;
  const invoke = new Float64Array(rows.length);
  const end = new Float64Array(rows.length).fill(Infinity);
  invoke.set(callEntry);
  end.set(returnEntry);
  // Times here are entries: positions in the time-ordered list of definite calls and returns. The
  // call of an info operation lies between two entries, and `infoAt` is the number of entries
  // before it.
  for (let at = 0; at < infoAt.length; at += 1) {
    invoke[definite + at] = (infoAt[at] as number) - 0.5;
  }
  const soleProducers = yield* findSoleProducers(partition, machine, effectTables);
  let hasChanged = false;
  for (let pass = 0; pass < passesMax; pass += 1) {
    const narrowingState = { invoke, end, soleProducers };
    const callsChanged = yield* delayCalls(machine, effectTables, narrowingState);
    const returnsChanged = yield* advanceReturns(machine, effectTables, narrowingState);
    if (!callsChanged && !returnsChanged) break;
    hasChanged = true;
  }
  for (let op = 0; op < rows.length; op += 1) {
    // An empty interval means that no order is legal. The search reports that, using the original
    // intervals.
    if ((end[op] as number) < (invoke[op] as number)) return { partition, machine };
  }
  return hasChanged
    ? yield* renumber(partition, machine, { invoke, end, known: effectTables })
    : { partition, machine };
}

/** The call and return time of each operation, measured in entries of the original partition. */
interface Intervals {
  readonly invoke: Float64Array;
  readonly end: Float64Array;
}

interface NarrowingState extends Intervals {
  readonly soleProducers: Int32Array;
}

/**
 * Returns, for each state, its only producer, or a marker for no producer or for several.
 * `known.made` lists the states that each effect can produce.
 */
function* findSoleProducers(
  partition: Partition,
  machine: Machine,
  effectTables: KnownEffects,
): Coroutine<Int32Array> {
  const soleProducers = new Int32Array(effectTables.states).fill(noProducer);
  soleProducers[machine.initial] = severalProducers;
  for (let op = 0; op < partition.rows.length; op += 1) {
    if ((op & yieldMask) === yieldMask) yield;
    const effect = machine.effect[op] as number;
    if (effect < 0) continue;
    const to = effectTables.offset[effect + 1] as number;
    for (let at = effectTables.offset[effect] as number; at < to; at += 1) {
      const state = effectTables.made[at] as number;
      const existing = soleProducers[state] as number;
      if (existing !== op) soleProducers[state] = existing === noProducer ? op : severalProducers;
    }
  }
  return soleProducers;
}

function* delayCalls(
  machine: Machine,
  effectTables: KnownEffects,
  narrowingState: NarrowingState,
): Coroutine<boolean> {
  const { invoke, soleProducers } = narrowingState;
  let hasChanged = false;
  for (let op = 0; op < invoke.length; op += 1) {
    if ((op & yieldMask) === yieldMask) yield;
    const producer = producerFor(machine, effectTables, soleProducers, op);
    if (producer < 0 || (invoke[producer] as number) <= (invoke[op] as number)) continue;
    invoke[op] = invoke[producer] as number;
    hasChanged = true;
  }
  return hasChanged;
}

function* advanceReturns(
  machine: Machine,
  effectTables: KnownEffects,
  narrowingState: NarrowingState,
): Coroutine<boolean> {
  const { end, soleProducers } = narrowingState;
  let hasChanged = false;
  for (let op = end.length - 1; op >= 0; op -= 1) {
    if ((op & yieldMask) === yieldMask) yield;
    const producer = producerFor(machine, effectTables, soleProducers, op);
    if (producer < 0 || (end[op] as number) >= (end[producer] as number)) continue;
    end[producer] = end[op] as number;
    hasChanged = true;
  }
  return hasChanged;
}

/**
 * Returns the only producer of the state that `op` needs, or a negative number if there is no
 * single one.
 */
function producerFor(
  machine: Machine,
  effectTables: KnownEffects,
  soleProducers: Int32Array,
  op: number,
): number {
  const effect = machine.effect[op] as number;
  const neededState = effect < 0 ? -1 : (effectTables.needs[effect] as number);
  const producer = neededState === -1 ? noProducer : (soleProducers[neededState] as number);
  return producer === op ? noProducer : producer;
}

function* renumber(
  partition: Partition,
  machine: Machine,
  { invoke, end, known: effectTables }: Intervals & { readonly known: KnownEffects },
): Coroutine<NarrowedPartition> {
  const size = partition.rows.length;
  const byCall = yield* sortedIndexes(invoke);
  const order = new Int32Array(size);
  let definite = 0;
  for (const op of byCall) if (end[op] !== Infinity) order[definite++] = op;
  let nextInfoIndex = definite;
  for (const op of byCall) if (end[op] === Infinity) order[nextInfoIndex++] = op;
  const effect = order.map((op) => machine.effect[op] as number);
  const rows = order.map((op) => partition.rows[op] as number);
  const entries = yield* buildEntries({ invoke, end }, order, definite);
  return {
    partition: { key: partition.key, rows, definite, ...entries },
    machine: new RenumberedMachine(machine, effectTables, effect),
  };
}

/** The same machine, for operations that have been renumbered. */
class RenumberedMachine implements Machine {
  readonly initial: number;
  readonly effect: Int32Array;
  readonly pure: Uint8Array;
  readonly known: KnownEffects;
  readonly #machine: Machine;

  constructor(machine: Machine, effectTables: KnownEffects, effect: Int32Array) {
    this.initial = machine.initial;
    this.effect = effect;
    this.pure = machine.pure;
    this.known = effectTables;
    this.#machine = machine;
  }

  next(state: number, effect: number): number {
    return this.#machine.next(state, effect);
  }

  show(state: number): string {
    return this.#machine.show(state);
  }
}
