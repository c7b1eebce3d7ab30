/**
 * Generates histories from a seed, and injects anomalies into them. Clients run against an
 * in-memory store in which each operation takes effect at one instant between its call and its
 * return, so the histories are linearizable by construction.
 */
import type { Operation } from '../../../../conformance/history.ts';

/**
 * Generator settings: the numbers of clients, operations, keys and values, and the mix of
 * outcomes.
 */
export interface Shape {
  readonly clients: number;
  readonly operations: number;
  readonly keys: number;
  readonly values: number;
  /** The operation names to sample from. Repeat a name to make it more frequent. */
  readonly kinds: readonly string[];
  /**
   * `info`, `fail` and `ties` are the percent chances of an unknown outcome, a failure and a tied
   * timestamp.
   */
  readonly info: number;
  readonly fail: number;
  readonly ties: number;
  /** Whether every written value is distinct. */
  readonly unique?: boolean;
}

export type Random = (below: number) => number;

/**
 * The mulberry32 generator. The returned function yields integers from 0 up to, but excluding, its
 * argument.
 */
export function randomFrom(seed: number): Random {
  let a = seed | 0;
  return (below) => {
    a = (a + 0x6d2b79f5) | 0;
    let t = Math.imul(a ^ (a >>> 15), 1 | a);
    t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t;
    return Math.floor((((t ^ (t >>> 14)) >>> 0) / 4294967296) * below);
  };
}

interface PendingOperation {
  operation: Operation;
  historyIndex: number;
  applied: boolean;
  fails: boolean;
  result: unknown;
}

export function generate(shape: Shape, random: Random): Operation[] {
  const store = new Map<number, unknown>();
  const history: Operation[] = [];
  const pendingByProcess = new Map<number, PendingOperation>();
  // Operations whose outcome stays unknown to the client. They may still take effect later.
  const timedOutOperations: PendingOperation[] = [];
  let time = 0;
  let process = 0;
  while (history.length < shape.operations || pendingByProcess.size > 0) {
    if (random(100) >= shape.ties) time += 1 + random(3);
    if (timedOutOperations.length > 0 && random(4) === 0) {
      applyOnce(
        timedOutOperations.splice(random(timedOutOperations.length), 1)[0] as PendingOperation,
        store,
      );
      continue;
    }
    const canStart = history.length < shape.operations && pendingByProcess.size < shape.clients;
    if (canStart && (pendingByProcess.size === 0 || random(3) === 0)) {
      process += 1;
      pendingByProcess.set(process, startOperation(shape, random, time, process, history));
      continue;
    }
    const [pendingProcess, pending] = [...pendingByProcess][random(pendingByProcess.size)] as [
      number,
      PendingOperation,
    ];
    if (random(100) < shape.info) {
      pendingByProcess.delete(pendingProcess);
      timedOutOperations.push(pending);
    } else if (pending.applied) {
      pendingByProcess.delete(pendingProcess);
      const completion = { result: pending.result, return: time };
      const status = pending.fails ? ('fail' as const) : ('ok' as const);
      history[pending.historyIndex] = { ...pending.operation, ...completion, status };
    } else applyOnce(pending, store);
  }
  return history;
}

function startOperation(
  shape: Shape,
  random: Random,
  invoke: number,
  process: number,
  history: Operation[],
): PendingOperation {
  const op = shape.kinds[random(shape.kinds.length)] as string;
  const nextValue = (): string | null =>
    shape.unique === true ? `v${history.length}` : valueOf(random(shape.values));
  const value =
    op === 'cas'
      ? [valueOf(random(shape.values + 1) - 1), nextValue()]
      : op === 'put'
        ? nextValue()
        : null;
  const operation: Operation = {
    process,
    op,
    key: random(shape.keys),
    invoke,
    return: null,
    result: null,
    value: op === 'append' ? valueOf(random(shape.values)) : value,
    status: 'info',
  };
  const historyIndex = history.push(operation) - 1;
  return { operation, historyIndex, applied: false, fails: random(100) < shape.fail, result: null };
}

function valueOf(n: number): string | null {
  return n < 0 ? null : String.fromCharCode(97 + n);
}

function applyOnce(pending: PendingOperation, store: Map<number, unknown>): void {
  if (pending.applied) return;
  pending.applied = true;
  if (pending.fails) return;
  const { op, value } = pending.operation;
  const key = pending.operation.key as number;
  const current = store.get(key) ?? null;
  if (op === 'get') pending.result = current;
  else if (op === 'put') store.set(key, value);
  else if (op === 'delete') store.set(key, null);
  else if (op === 'append') store.set(key, ((current as string | null) ?? '') + (value as string));
  else {
    const [from, to] = value as [unknown, unknown];
    pending.result = current === from;
    if (current === from) store.set(key, to);
  }
}

/** Changes one result, as a faulty store might. The new history is not always a violation. */
export function corrupt(history: readonly Operation[], random: Random): Operation[] {
  const corrupted = [...history];
  const readIndexes = indexesWhere(
    corrupted,
    (operation) => operation.status === 'ok' && operation.op === 'get',
  );
  const casIndexes = indexesWhere(
    corrupted,
    (operation) => operation.status === 'ok' && operation.op === 'cas',
  );
  const index = readIndexes.length > 0 ? (readIndexes[random(readIndexes.length)] as number) : -1;
  const corruptionKind = random(4);
  if (corruptionKind === 0 && casIndexes.length > 0) {
    const casIndex = casIndexes[random(casIndexes.length)] as number;
    const operation = corrupted[casIndex] as Operation;
    corrupted[casIndex] = { ...operation, result: operation.result !== true };
  } else if (index >= 0) {
    const read = corrupted[index] as Operation;
    corrupted[index] = {
      ...read,
      result: corruptionKind === 1 ? 'phantom' : randomValueOfKey(corrupted, read, random),
    };
  }
  return corrupted;
}

/**
 * A random value that the read's key had at some time, which simulates a stale read or a lost
 * update.
 */
function randomValueOfKey(history: readonly Operation[], read: Operation, random: Random): unknown {
  const seen = history
    .filter((operation) => operation.key === read.key && operation.op === 'get')
    .map((operation) => operation.result);
  const put = history
    .filter((operation) => operation.key === read.key && operation.op === 'put')
    .map((operation) => operation.value);
  const all = [null, ...seen, ...put];
  return all[random(all.length)] ?? null;
}

function indexesWhere(
  history: readonly Operation[],
  predicate: (operation: Operation) => boolean,
): number[] {
  return history.flatMap((operation, index) => (predicate(operation) ? [index] : []));
}

/** Random generator settings whose histories are small enough for the brute-force oracle. */
export function smallShape(random: Random): Shape {
  const operationMixes = [
    ['get', 'put'],
    ['get', 'put', 'cas', 'cas'],
    ['get', 'put', 'append', 'append'],
    ['get', 'get', 'put', 'append', 'cas', 'delete'],
    ['get', 'cas', 'delete', 'put'],
  ];
  return {
    clients: 1 + random(5),
    operations: 1 + random(8),
    keys: 1 + random(2),
    values: 1 + random(3),
    kinds: operationMixes[random(operationMixes.length)] as string[],
    info: [0, 10, 30][random(3)] as number,
    fail: [0, 10][random(2)] as number,
    ties: [0, 30][random(2)] as number,
    unique: random(4) === 0,
  };
}
