/** Generates histories of a queue or a set, correct and corrupted. */
import type { Operation } from '../../../../conformance/history.ts';
import type { Random } from './generator.ts';

/**
 * - queue: enqueues and dequeues.
 * - growing: adds, `contains` and reads of the whole set.
 * - elements: adds, removals and `contains`.
 * - mixed: all operations of a set.
 */
export type Workload = 'queue' | 'growing' | 'elements' | 'mixed';

export interface CollectionShape {
  readonly workload: Workload;
  readonly operations: number;
  readonly clients: number;
  /** The longest duration of a call. Short ones make many timestamps equal. */
  readonly durationMax: number;
  /** The percentage of calls with an unknown outcome. As many fail. */
  readonly unknownPercent: number;
  /** The percentage of insertions that repeat a recent value. */
  readonly repeatPercent?: number;
}

type Call = Pick<Operation, 'op' | 'value' | 'result'>;

/** Each call takes effect at one point. One of unknown outcome does so at any later time, or never. */
export function generateCollection(shape: CollectionShape, random: Random): Operation[] {
  const readyAt = Array.from({ length: shape.clients }, () => random(3));
  const calls = Array.from({ length: shape.operations }, (_, process) => {
    const client = readyAt.indexOf(Math.min(...readyAt));
    const invoke = readyAt[client]!;
    const duration = random(1 + random(shape.durationMax + 1) * (1 + random(2)));
    readyAt[client] = invoke + duration + random(3);
    const roll = random(100) / shape.unknownPercent;
    const status = roll < 1 ? 'info' : roll < 2 ? 'fail' : 'ok';
    const delay = status === 'info' ? 4 * shape.durationMax : duration;
    const point = invoke + (delay * random(101)) / 100;
    const hasEffect = status === 'ok' || (status === 'info' && random(2) === 0);
    return { process, invoke, end: invoke + duration, status, point, hasEffect } as const;
  });
  const store = new Store(shape.workload, random);
  return calls
    .sort((a, b) => a.point - b.point)
    .map(({ process, invoke, end, status, hasEffect }): Operation => {
      const { op, value, result } = store.call(hasEffect, shape.repeatPercent ?? 0);
      const outcome = { result: status === 'ok' ? result : null, status };
      return { process, op, value, invoke, return: status === 'info' ? null : end, ...outcome };
    })
    .sort((a, b) => a.invoke - b.invoke);
}

class Store {
  readonly #workload: Workload;
  readonly #random: Random;
  readonly #removals = new Set<number>();
  #items: number[] = [];
  #count = 0;

  constructor(workload: Workload, random: Random) {
    this.#workload = workload;
    this.#random = random;
  }

  call(hasEffect: boolean, repeatPercent: number): Call {
    const [workload, random, items] = [this.#workload, this.#random, this.#items];
    if (random(100) < (workload === 'queue' ? 48 : 40)) {
      const isRepeat = repeatPercent > 0 && random(100) < repeatPercent;
      const value = isRepeat ? Math.max(0, this.#count - 1 - random(3)) : this.#count++;
      const inserts = workload === 'queue' || !items.includes(value);
      if (hasEffect && inserts) items.push(value);
      if (workload === 'queue') return { op: 'enqueue', value, result: null };
      return { op: 'add', value, result: random(2) === 0 ? inserts : null };
    }
    if (workload === 'queue')
      return { op: 'dequeue', value: null, result: (hasEffect ? items.shift() : null) ?? null };
    const value = Math.max(0, this.#count - random(4));
    const isMember = items.includes(value);
    if (workload !== 'growing' && random(2) === 0 && !this.#removals.has(value)) {
      this.#removals.add(value);
      if (hasEffect) this.#items = items.filter((each) => each !== value);
      return { op: 'remove', value, result: random(2) === 0 ? isMember : null };
    }
    if (workload !== 'elements' && random(3) > 0)
      return { op: 'read', value: null, result: [...items] };
    return { op: 'contains', value, result: isMember };
  }
}

/** Changes the result, the time, the status or the kind of one operation. It may stay legal. */
export function corruptCollection(history: readonly Operation[], random: Random): Operation[] {
  const pick = (): Operation => history[random(history.length)]!;
  const [victim, other] = [pick(), pick()];
  const { op, result, invoke } = victim;
  const element = other.value ?? (other.op === 'dequeue' ? other.result : random(3));
  const shift = random(13) - 6;
  const changes = (): Partial<Operation> => {
    if (random(4) === 0)
      return {
        invoke: invoke + shift,
        return: victim.return === null ? null : victim.return + shift,
      };
    if (random(8) === 0) return { status: 'fail', return: invoke };
    if (random(8) === 0) return { status: 'info', return: null };
    if (op === 'dequeue') return { result: random(4) === 0 ? null : element };
    if (!Array.isArray(result)) return { result: result !== true };
    const without = result.toSpliced(result.length - 1 - random(3), 1);
    return { result: [without, [...result, element], [...without, element]][random(3)] };
  };
  const changed = { ...victim, ...changes() };
  return history.map((each) => (each === victim ? changed : each));
}
