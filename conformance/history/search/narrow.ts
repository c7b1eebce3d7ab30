/**
 * Narrows the time intervals of operations using the order that their values force. If only one
 * operation produces a state, it precedes every operation that needs that state. Those consumers
 * then cannot take effect before the producer's call, and the producer has taken effect by the
 * first of their returns. A producer with an unknown outcome thus becomes a definite operation.
 *
 * This loses no linearization. In any legal order, the producer precedes the consumer. Give every
 * operation a linearization point within its interval, in that order. The producer's point is
 * before the consumer's, and therefore before the consumer's return, and the consumer's point is
 * after the producer's call. So the same order is legal with the narrower intervals. Narrower
 * intervals only add constraints, so no new order becomes legal. The same argument applies along a
 * chain, such as a sequence of appends.
 */
import type { KnownEffects, Machine, Partition } from '../model.ts';
import { placeInTime, sortTurns } from './partition.ts';
import { betweenYields } from '../turns.ts';
import type { Turns } from '../turns.ts';

/** Limits the passes, because a chain that runs against the call order needs one pass per link. */
const passesMax = 8;
const nobody = -1;
const several = -2;

export interface Spans {
  readonly partition: Partition;
  readonly machine: Machine;
}

/**
 * Returns the operations with narrower intervals, renumbered. Returns the original partition and
 * machine if no interval changes.
 */
export function* narrowed(partition: Partition, machine: Machine): Turns<Spans> {
  const { known } = machine;
  if (known === undefined) return { partition, machine };
  const { callEntry, returnEntry, infoAt, rows, definite } = partition;
  const invoke = new Float64Array(rows.length);
  const end = new Float64Array(rows.length).fill(Infinity);
  invoke.set(callEntry);
  end.set(returnEntry);
  // An info call lies between two entries, and `infoAt` is the number of entries before it.
  for (let at = 0; at < infoAt.length; at += 1) {
    invoke[definite + at] = (infoAt[at] as number) - 0.5;
  }
  const soleProducers = yield* soleMakers(partition, machine, known);
  let changed = false;
  for (let pass = 0; pass < passesMax; pass += 1) {
    const times = { invoke, end, soleProducers };
    const later = yield* laterCalls(machine, known, times);
    const sooner = yield* soonerReturns(machine, known, times);
    if (!later && !sooner) break;
    changed = true;
  }
  for (let op = 0; op < rows.length; op += 1) {
    // An empty interval means that no order is legal. The search reports that, using the original
    // intervals.
    if ((end[op] as number) < (invoke[op] as number)) return { partition, machine };
  }
  return changed
    ? yield* numbered(partition, machine, { invoke, end, known })
    : { partition, machine };
}

/** The call and return time of each operation, measured in entries of the original partition. */
interface Ends {
  readonly invoke: Float64Array;
  readonly end: Float64Array;
}

interface Times extends Ends {
  readonly soleProducers: Int32Array;
}

/** Returns, for each state, its only producer, or a marker for no producer or for several. */
function* soleMakers(
  partition: Partition,
  machine: Machine,
  known: KnownEffects,
): Turns<Int32Array> {
  const soleProducers = new Int32Array(known.states).fill(nobody);
  soleProducers[machine.initial] = several;
  for (let op = 0; op < partition.rows.length; op += 1) {
    if ((op & betweenYields) === betweenYields) yield;
    const effect = machine.effect[op] as number;
    if (effect < 0) continue;
    const to = known.offset[effect + 1] as number;
    for (let at = known.offset[effect] as number; at < to; at += 1) {
      const state = known.made[at] as number;
      const there = soleProducers[state] as number;
      if (there !== op) soleProducers[state] = there === nobody ? op : several;
    }
  }
  return soleProducers;
}

function* laterCalls(machine: Machine, known: KnownEffects, times: Times): Turns<boolean> {
  const { invoke, soleProducers } = times;
  let changed = false;
  for (let op = 0; op < invoke.length; op += 1) {
    if ((op & betweenYields) === betweenYields) yield;
    const maker = makerFor(machine, known, soleProducers, op);
    if (maker < 0 || (invoke[maker] as number) <= (invoke[op] as number)) continue;
    invoke[op] = invoke[maker] as number;
    changed = true;
  }
  return changed;
}

function* soonerReturns(machine: Machine, known: KnownEffects, times: Times): Turns<boolean> {
  const { end, soleProducers } = times;
  let changed = false;
  for (let op = end.length - 1; op >= 0; op -= 1) {
    if ((op & betweenYields) === betweenYields) yield;
    const maker = makerFor(machine, known, soleProducers, op);
    if (maker < 0 || (end[op] as number) >= (end[maker] as number)) continue;
    end[maker] = end[op] as number;
    changed = true;
  }
  return changed;
}

/**
 * Returns the only producer of the state that `op` needs, or a negative number if there is no
 * single one.
 */
function makerFor(machine: Machine, known: KnownEffects, soleProducers: Int32Array, op: number): number {
  const effect = machine.effect[op] as number;
  const need = effect < 0 ? -1 : (known.needs[effect] as number);
  const maker = need === -1 ? nobody : (soleProducers[need] as number);
  return maker === op ? nobody : maker;
}

function* numbered(
  partition: Partition,
  machine: Machine,
  { invoke, end, known }: Ends & { readonly known: KnownEffects },
): Turns<Spans> {
  const size = partition.rows.length;
  const byCall = new Int32Array(size);
  for (let op = 0; op < size; op += 1) byCall[op] = op;
  yield* sortTurns(byCall, invoke);
  const order = new Int32Array(size);
  let definite = 0;
  for (const op of byCall) if (end[op] !== Infinity) order[definite++] = op;
  let last = definite;
  for (const op of byCall) if (end[op] === Infinity) order[last++] = op;
  const effect = order.map((op) => machine.effect[op] as number);
  const rows = order.map((op) => partition.rows[op] as number);
  const placed = yield* placeInTime({ invoke, end }, order, definite);
  return {
    partition: { key: partition.key, rows, definite, ...placed },
    machine: new Renumbered(machine, known, effect),
  };
}

/** The same machine, for operations that have been renumbered. */
class Renumbered implements Machine {
  readonly initial: number;
  readonly effect: Int32Array;
  readonly pure: Uint8Array;
  readonly known: KnownEffects;
  readonly #machine: Machine;

  constructor(machine: Machine, known: KnownEffects, effect: Int32Array) {
    this.initial = machine.initial;
    this.effect = effect;
    this.pure = machine.pure;
    this.known = known;
    this.#machine = machine;
  }

  next(state: number, effect: number): number {
    return this.#machine.next(state, effect);
  }

  show(state: number): string {
    return this.#machine.show(state);
  }
}
