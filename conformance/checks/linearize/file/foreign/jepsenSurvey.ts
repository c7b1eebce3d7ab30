/**
 * Gathers what all events of a Jepsen history say about its form, in constant memory per process.
 * No single event can decide it: `[1 2]` has a key only if every call has one.
 */
import type { Span } from '../../columns.ts';
import { isObject } from '../../../../base/collections/isObject.ts';
import { gap } from '../../../../base/verdict/findings.ts';
import type { Revision } from '../form.ts';
import type { LineReader } from '../lineReader.ts';
import type { ReadingLog } from '../readingLog.ts';
import { writeOperations } from './adapter.ts';
import {
  isKeyValueTuple,
  isOpenCas,
  lacksArgument,
  takesArgument,
  type Call,
} from './jepsenCalls.ts';

/** Decides whether values are the `[key value]` tuples of jepsen.independent. */
export class KeySurvey {
  #hasTupleCall = false;
  /** A call such as `read [1 nil]`, which makes no sense without keys. */
  #hasKeyedCall = false;
  /** A call such as `cas [1 [2 3]]`, which without keys would replace a number by a pair. */
  #hasKeyedCas = false;
  /** A call such as `cas [[1 2] [3 4]]`, which suggests that the values are pairs. */
  #hasCasOfPairs = false;
  #hasOpenCas = false;
  /** A call without a tuple. One with nil counts only if it succeeds, since its key may be unknown. */
  #hasBareCall = false;
  #hasKeyInCompletion = false;
  /** The first operation that has a tuple neither in its call nor in its completion. */
  #keylessLine: number | undefined;

  get isKeyed(): boolean {
    if (this.#hasKeyedCall || (this.#hasTupleCall && !this.#hasBareCall)) return true;
    return this.#hasKeyedCas && !this.#hasCasOfPairs && this.#keylessLine === undefined;
  }

  noteCall(op: string, value: unknown, line: number): void {
    if (isOpenCas(op, value)) {
      this.#hasOpenCas = true;
      return;
    }
    if (!isKeyValueTuple(op, value)) {
      if (value === null && op !== 'drain') return;
      this.#hasBareCall = true;
      this.#keylessLine ??= line;
      return;
    }
    this.#hasTupleCall = true;
    this.#hasKeyedCall ||= mustHaveKey(op, value);
    this.#hasKeyedCas ||= op === 'cas' && value[0] !== null && !Array.isArray(value[0]);
    this.#hasCasOfPairs ||= op === 'cas' && Array.isArray(value[0]);
  }

  /** Notes the successful completion of a call that has no value, or was not recorded. */
  noteCompletion(op: string, value: unknown, line: number, hasCall: boolean): void {
    this.#hasBareCall ||= hasCall;
    if (isKeyValueTuple(op, value)) this.#hasKeyInCompletion = true;
    else this.#keylessLine ??= line;
  }

  /** Without a decision, a call's tuple has a key, and a completion's alone does not. */
  revision(): Revision | undefined {
    const hasMissedKeys = this.#hasKeyInCompletion || this.#hasOpenCas;
    if (this.isKeyed) return hasMissedKeys ? { keys: 'independent' } : undefined;
    return this.#hasTupleCall ? { keys: 'none' } : undefined;
  }

  report(log: ReadingLog): void {
    const keylessLine = this.#keylessLine;
    if (!this.isKeyed) {
      const evidence = 'every completion has a pair, whose first half may be a key';
      if (this.#hasKeyInCompletion && keylessLine === undefined && !this.#hasCasOfPairs)
        log.infer('keys', 'none', { other: 'independent', evidence });
      else if (this.#hasTupleCall) log.infer('keys', 'none');
      return;
    }
    const evidence = 'every call has a pair, which may be a key and a value, or one value';
    const isCertain = this.#hasKeyedCall || this.#hasKeyedCas;
    log.infer('keys', 'independent', isCertain ? undefined : { other: 'none', evidence });
    if (keylessLine === undefined) return;
    const text = `line ${keylessLine} has no key although others do, so it is not compared with them`;
    const next = 'Record every value as [key value].';
    log.gaps.push(gap('ambiguous-form', text, { name: 'keyless', next }));
  }
}

export function mustHaveKey(op: string, value: unknown): boolean {
  if (!isKeyValueTuple(op, value)) return false;
  return value.length === 3 || (value[1] === null && !takesArgument(op));
}

/** Decides whether the completions of writes have their arguments, or their results. */
export class ArgumentSurvey {
  #hasFilledCall = false;
  /** Whether one of the filled calls is a successful write, whose completion could be a result. */
  #hasFilledWrite = false;
  #hasUnrepeatedArgument = false;
  /** The first write whose call and completion have different values. */
  #differingLine: number | undefined;
  /** The types of the values that writes are called with, and of those that only completions have. */
  readonly #calledTypes = new Set<string>();
  readonly #filledTypes = new Set<string>();

  noteCall(call: Call): void {
    if (writeOperations.includes(call.op) && !lacksArgument(call))
      this.#calledTypes.add(typeof call.value);
  }

  /** Notes that the completion in `line` has changed the argument of `call` to `argument`. */
  noteCompleted(call: Call, argument: unknown, type: string, line: number): void {
    if (!lacksArgument(call)) return this.noteDiffering(line);
    this.#hasFilledCall = true;
    if (writeOperations.includes(call.op)) this.#filledTypes.add(typeof argument);
    this.#hasFilledWrite ||=
      type === 'ok' && call.op !== 'add' && writeOperations.includes(call.op);
    // `cas [nil 2]` is a whole call too, which expects a key that was never written.
    if (call.op === 'cas' && call.value !== null) this.noteDiffering(line);
  }

  noteDiffering(line: number): void {
    this.#differingLine ??= line;
  }

  /** Notes a successful write whose completion has another value than `call`, or none. */
  noteUnrepeated(call: Call): void {
    this.#hasUnrepeatedArgument ||= !lacksArgument(call);
  }

  /**
   * If writes complete with a count or the previous value, then so does a write of nil. And a word
   * such as `:deleted` is no value in a file whose calls write only numbers.
   */
  revision(): Revision | undefined {
    const isOfOtherTypes =
      this.#calledTypes.size > 0 &&
      ![...this.#filledTypes].some((each) => this.#calledTypes.has(each));
    const areResults = this.#hasUnrepeatedArgument || isOfOtherTypes;
    return this.#hasFilledWrite && areResults ? { arguments: 'calls' } : undefined;
  }

  report(log: ReadingLog, decided: Revision['arguments']): void {
    if (this.#differingLine === undefined) {
      if (this.#hasFilledCall) log.infer('arguments', 'completions');
      return;
    }
    const evidence = `the completion in line ${this.#differingLine} has another value than its call`;
    if (decided === 'completions' || this.#hasFilledCall)
      log.infer('arguments', 'completions', { other: 'calls', evidence });
    else log.infer('arguments', 'calls', { other: 'completions', evidence });
  }
}

/** Finds the first event whose `time` or `index` contradicts the order of the lines. */
export class OrderSurvey {
  readonly field: 'time' | 'index';
  #conflictLine: number | undefined;
  #latestCall = -Infinity;
  #latestReturn = -Infinity;
  /** NaN once an event has lacked the field. */
  #earliest = Infinity;

  constructor(field: 'time' | 'index') {
    this.field = field;
  }

  get evidence(): string | undefined {
    if (this.#conflictLine === undefined) return undefined;
    return `the ${this.field} in line ${this.#conflictLine} contradicts the order of the lines`;
  }

  get span(): Span | undefined {
    if (!Number.isFinite(this.#earliest)) return undefined;
    return { first: this.#earliest, last: Math.max(this.#latestCall, this.#latestReturn) };
  }

  /** Only the order between a call and a response can change a verdict. */
  note(written: unknown, kind: 'call' | 'return', line: number): void {
    const time = approximateTime(written);
    this.#earliest = Math.min(this.#earliest, time);
    if (time < (kind === 'call' ? this.#latestReturn : this.#latestCall))
      this.#conflictLine ??= line;
    if (kind === 'call' && time > this.#latestCall) this.#latestCall = time;
    if (kind === 'return' && time > this.#latestReturn) this.#latestReturn = time;
  }
}

/** NaN if there is no time. Rounding never reverses an order. */
function approximateTime(time: unknown): number {
  if (typeof time === 'number') return time;
  if (isObject(time)) return Number(time['#bigint']);
  if (typeof time !== 'string') return NaN;
  return Number.isNaN(Number(time)) ? Date.parse(time) : Number(time);
}

interface ProcessActivity {
  readonly operations: Set<string>;
  hasResults: boolean;
}

/**
 * Jepsen numbers its clients from 0, and names its other processes. Other recorders name their
 * clients too, so a process is skipped only if it does nothing that the model could check.
 */
export class ClientSurvey {
  #hasNumberedClient = false;
  readonly #others = new Map<unknown, ProcessActivity>();

  note(process: unknown, op: string, type: string): void {
    if (isNumbered(process)) {
      this.#hasNumberedClient = true;
      return;
    }
    const activity = this.#others.get(process) ?? { operations: new Set(), hasResults: false };
    this.#others.set(process, activity);
    activity.operations.add(op);
    activity.hasResults ||= type === 'ok';
  }

  async revision({ operations }: LineReader): Promise<Revision | undefined> {
    if (this.#others.size === 0) return undefined;
    const known = operations === 'any' ? [] : (operations ?? (await builtInOperations()));
    const mayBeClients = operations === 'any' || !this.#hasNumberedClient;
    const all = [...this.#others];
    const working = all.filter(([, { hasResults }]) => hasResults && mayBeClients);
    const checked = new Set([...known, ...working.flatMap(([, each]) => [...each.operations])]);
    if (checked.has('dequeue')) checked.add('drain');
    const nonClients = all
      .filter(([, each]) => ![...each.operations].some((op) => checked.has(op)))
      .map(([process]) => process);
    const hasClients = this.#hasNumberedClient || nonClients.length < all.length;
    return nonClients.length > 0 && hasClients ? { nonClients: new Set(nonClients) } : undefined;
  }

  report(log: ReadingLog): void {
    const [process] = this.#others.keys();
    if (process === undefined || !this.#hasNumberedClient) return;
    const evidence = `Jepsen would not count the process ${String(process)} as a client`;
    log.infer('clients', 'all', { other: 'numbered', evidence });
  }
}

export function isNumbered(process: unknown): boolean {
  return typeof process === 'number' && process >= 0;
}

export async function builtInOperations(): Promise<string[]> {
  const { modelNamed, modelNames } = await import('../../models/models.ts');
  return ['txn', ...modelNames.flatMap((name) => modelNamed(name)!.operations)];
}
