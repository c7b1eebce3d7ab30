/**
 * Generates histories of any size from a seed. Closed-loop clients use a simulated store, where
 * each operation takes effect at one moment between its call and its return. A stale read or a lost
 * write can be injected.
 */

export interface GeneratedSet {
  readonly clients: number;
  readonly operations: number;
  readonly keys: number;
  /**
   * - unique: get, and put of values that never repeat.
   * - cas: get, put and cas over five values.
   * - mixed: like cas, plus append and delete.
   * - queue: enqueue of values that never repeat, and dequeue. The bug `stale` lets an element
   *   overtake, and `lost` holds one back for 500 dequeues.
   * - set: add of such values, remove, contains and about ten reads of all members. Its bug loses
   *   an element.
   */
  readonly kind: 'unique' | 'cas' | 'mixed' | 'queue' | 'set';
  /** The percentage of operations whose outcome is unknown. */
  readonly info: number;
  readonly bug: 'none' | 'stale' | 'lost';
  readonly seed: number;
  /** For a queue: the percentage of enqueues that are sent again. Its bug then hits such a value. */
  readonly retried?: number;
  /** For a queue: the percentage of dequeues, 48 by default. Above 50, it is often empty. */
  readonly dequeues?: number;
}

export function setName(set: GeneratedSet): string {
  const { kind, clients, operations, keys, info, bug } = set;
  return `${kind}-c${clients}-n${operations}-k${keys}-i${info}-${bug}`;
}

interface Call {
  process: number;
  op: string;
  key: string;
  value: unknown;
  invoke: number;
  at: number;
  end: number;
  known: boolean;
}

function seededRandom(seed: number): (below: number) => number {
  let a = seed | 0;
  return (below) => {
    a = (a + 0x6d2b79f5) | 0;
    let t = Math.imul(a ^ (a >>> 15), 1 | a);
    t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t;
    return Math.floor((((t ^ (t >>> 14)) >>> 0) / 4294967296) * below);
  };
}

interface Effect {
  readonly value: unknown;
  readonly call: Call;
}

/** Returns the lines of the history file. */
export function generate(set: GeneratedSet): string[] {
  const calls = generateCalls(set, seededRandom(set.seed));
  if (set.kind === 'queue' || set.kind === 'set') return runCollection(set, calls);
  const logs = new Map<string, Effect[]>();
  const results = new Map<Call, unknown>();
  const bugIndex = Math.floor(calls.length * 0.7);
  let isBugDone = set.bug === 'none';
  [...calls]
    .sort((a, b) => a.at - b.at)
    .forEach((call, index) => {
      const log = logs.get(call.key) ?? [];
      logs.set(call.key, log);
      const current = log.at(-1)?.value ?? null;
      if (call.op !== 'get') {
        const [after, isApplied] = applyWrite(call, current);
        results.set(call, call.op === 'cas' ? isApplied : null);
        if (isApplied) log.push({ value: after, call });
        return;
      }
      const staleWrite =
        isBugDone || index < bugIndex || !call.known
          ? undefined
          : findStaleWrite(set.bug, log, call);
      isBugDone ||= staleWrite !== undefined;
      results.set(call, staleWrite === undefined ? current : staleWrite.value);
      if (staleWrite !== undefined && set.bug === 'lost') log.push(staleWrite);
    });
  return calls.map((call) => formatLine(call, results.get(call) ?? null));
}

/** Runs the calls on one queue or set. The last call of a set reads all of it. */
function runCollection({ kind, bug, retried }: GeneratedSet, calls: Call[]): string[] {
  if (kind === 'set')
    Object.assign(calls.at(-1)!, { op: 'read', value: null, known: true, at: calls.at(-1)!.end });
  const items: unknown[] = [];
  const members = new Set<unknown>();
  const removed = new Set(calls.filter(({ op }) => op === 'remove').map(({ value }) => value));
  const bugTime = calls[Math.floor(calls.length * 0.7)]!.invoke;
  let isBugDone = bug === 'none';
  let head = 0;
  const attempts = Map.groupBy(retried ? calls : [], ({ value }) => value);
  // An attempt of unknown outcome could take effect late, and so excuse a value that is held back.
  const isTarget = (value: unknown): boolean =>
    !retried || attempts.get(value)!.filter(({ known }) => known || bug === 'stale').length > 1;
  const victim = (): unknown => (bug === 'lost' ? items[head] : items.at(-1));
  let [held, heldFor]: [unknown, number] = [null, 0];
  const apply = ({ op, value, known, at }: Call): unknown => {
    const canFail =
      op === 'dequeue'
        ? head < items.length && isTarget(victim())
        : op === 'add' && !removed.has(value);
    const isBuggy = !isBugDone && canFail && known && at > bugTime;
    isBugDone ||= isBuggy;
    if (op === 'dequeue' && isBuggy && bug === 'stale') return items.pop();
    if (op === 'dequeue' && isBuggy) [held, heldFor] = [items[head++], 500];
    if (op === 'dequeue' && known && --heldFor === 0) return held;
    if (op === 'dequeue') return head < items.length ? items[head++] : null;
    if (op === 'enqueue') items.push(value);
    if (op === 'add' && !isBuggy) members.add(value);
    if (op === 'remove') return members.delete(value);
    return op === 'read' ? [...members] : op === 'contains' ? members.has(value) : null;
  };
  const results = new Map(calls.toSorted((a, b) => a.at - b.at).map((call) => [call, apply(call)]));
  return calls.map((call) => formatLine(call, results.get(call) ?? null));
}

/** Picks a write for a buggy get to return: one that was certainly overwritten before its call. */
function findStaleWrite(bug: GeneratedSet['bug'], log: Effect[], get: Call): Effect | undefined {
  const last = log.at(-1);
  if (bug === 'lost') {
    const before = log.at(-2);
    const isLastComplete = last !== undefined && last.call.known && last.call.end < get.invoke;
    return isLastComplete && before !== undefined && isOverwritten(before, [last], get)
      ? before
      : undefined;
  }
  for (let index = log.length - 2; index >= Math.max(0, log.length - 400); index -= 1) {
    const old = log[index] as Effect;
    if (isOverwritten(old, log.slice(index + 1), get)) return old;
  }
  return undefined;
}

function isOverwritten(old: Effect, later: Effect[], get: Call): boolean {
  const hasLaterWrite = later.some(({ call }) => {
    return call.known && call.invoke > old.call.end && call.end < get.invoke;
  });
  return old.call.known && hasLaterWrite && later.every(({ value }) => value !== old.value);
}

function generateCalls(set: GeneratedSet, random: (below: number) => number): Call[] {
  const calls: Call[] = [];
  const readyAt = Array.from({ length: set.clients }, () => random(100));
  const processOfClient = readyAt.map((_, client) => client);
  const retries = new Map<number, Pick<Call, 'op' | 'key' | 'value'>>();
  let nextProcess = set.clients;
  while (calls.length < set.operations) {
    let client = 0;
    for (let other = 1; other < readyAt.length; other += 1) {
      if ((readyAt[other] as number) < (readyAt[client] as number)) client = other;
    }
    const invoke = readyAt[client] as number;
    const end = invoke + 20 + random(180);
    const isOutcomeKnown = random(1000) >= set.info * 10;
    const effectTime = isOutcomeKnown
      ? invoke + random(end - invoke + 1)
      : lateOrNever(invoke, random);
    const call = {
      process: processOfClient[client] as number,
      invoke,
      at: effectTime,
      end,
      known: isOutcomeKnown,
    };
    const operation = retries.get(client) ?? randomOperation(set, random, calls.length);
    retries.delete(client);
    if (set.retried && operation.op === 'enqueue' && random(100) < set.retried) {
      retries.set(client, operation);
      // One in four keeps its outcome, so that both attempts can be acknowledged.
      if (random(4) > 0) Object.assign(call, { known: false, at: lateOrNever(invoke, random) });
    }
    calls.push({ ...call, ...operation });
    readyAt[client] = end + 1 + random(60);
    if (!call.known) {
      processOfClient[client] = nextProcess;
      nextProcess += 1;
    }
  }
  return calls;
}

function lateOrNever(invoke: number, random: (below: number) => number): number {
  return random(2) === 0 ? Number.MAX_SAFE_INTEGER : invoke + random(1000);
}

function randomOperation(set: GeneratedSet, random: (below: number) => number, count: number) {
  const key = `k${random(set.keys)}`;
  const nextValue = (): string => `v${set.kind === 'unique' ? count : random(5)}`;
  const roll = random(100);
  if (set.kind === 'unique') {
    return roll < 50 ? { op: 'get', key, value: null } : { op: 'put', key, value: nextValue() };
  }
  if (set.kind === 'queue') {
    return roll < (set.dequeues ?? 48)
      ? { op: 'dequeue', key, value: null }
      : { op: 'enqueue', key, value: count };
  }
  if (set.kind === 'set') {
    if (random(set.operations) < 10) return { op: 'read', key, value: null };
    if (roll < 60) return { op: 'add', key, value: count };
    return { op: roll < 70 ? 'remove' : 'contains', key, value: count - 1 - random(30) };
  }
  if (roll < 40) return { op: 'get', key, value: null };
  if (set.kind === 'cas') {
    if (roll < 70) return { op: 'put', key, value: nextValue() };
    return { op: 'cas', key, value: [nextValue(), nextValue()] };
  }
  if (roll < 60) return { op: 'append', key, value: `x${count};` };
  if (roll < 85) return { op: 'put', key, value: nextValue() };
  return roll < 90
    ? { op: 'delete', key, value: null }
    : { op: 'cas', key, value: [nextValue(), nextValue()] };
}

function applyWrite(call: Call, current: unknown): [after: unknown, done: boolean] {
  if (call.op === 'put') return [call.value, true];
  if (call.op === 'delete') return [null, true];
  if (call.op === 'append')
    return [((current as string | null) ?? '') + (call.value as string), true];
  const [from, to] = call.value as [unknown, unknown];
  return current === from ? [to, true] : [current, false];
}

function formatLine(call: Call, result: unknown): string {
  const { process, op, key, value, invoke, end, known: isOutcomeKnown } = call;
  return JSON.stringify({
    process,
    op,
    key,
    value,
    result: isOutcomeKnown ? result : null,
    invoke,
    return: isOutcomeKnown ? end : null,
    status: isOutcomeKnown ? 'ok' : 'info',
  });
}
