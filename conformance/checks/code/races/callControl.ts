/**
 * Keeps the open calls of one instance, and holds each of them at its pauses until the schedule
 * resumes it. It knows nothing about the model.
 */
import { AsyncLocalStorage, createHook, executionAsyncId, type AsyncHook } from 'node:async_hooks';
import { inspect } from 'node:util';
import { isBelowBinding } from '../../../base/runtime/callSites.ts';
import type { Controller, Pause, StoreCall } from '../../../base/runtime/controller.ts';
import { realTimers } from '../../../base/runtime/realTimers.ts';
import type { StoreChoice } from '../../../base/runtime/storeHost.ts';
import type { OpenCall } from '../drivers/running/instance.ts';

/** One call of an action in a schedule. */
export class ScheduledCall {
  /** Undefined only while the synchronous part of the action runs. */
  open: OpenCall | undefined;
  /** Its pauses that have not been resumed, oldest first. */
  readonly held: HeldPause[] = [];
  /** The step after which the call can have no further effect. */
  closedAt = Infinity;
  lastRanAt: number;
  /** The virtual time at which it began. */
  beganAtMs = 0;
  storeCalls = 0;
  hasPaused = false;
  /** One of its pauses was its own, and not that of a timer which it fired. */
  hasOwnPause = false;
  /** The binding itself has set a timer. Known only while resources are counted. */
  setsTimer = false;
  awaitedRealIo = false;
  /** What the code created, counted up to two. An async function without an await has one promise. */
  readonly created = { promises: 0, callbacks: 0 };
  /** The code's latest promise, and the synchronous stretch of code that created it, as async ids. */
  promise: { readonly id: number; readonly createdIn: number } | undefined;
  /** That promise was settled within the same stretch, so it waited for no callback. */
  hasSettledAtOnce = false;
  /** A method of a store's handle whose result could not be paused. */
  unpausedMethod: string | undefined;
  /** A store method that had not finished when the call returned. */
  unawaitedMethod: string | undefined;
  /** Store calls that have been resumed and have not returned yet. */
  runningStoreCalls = 0;
  /** How often it has made its latest store call. Polling makes this grow. */
  repeats = 0;
  /** How many of its `repeats`, after the first few, had equal arguments. A bulk write has none. */
  equalRepeats = 0;
  /** The choices among which its own was picked. */
  availableChoices: readonly unknown[] = [];
  /** The virtual time that has passed while it slept. */
  sleptMs = 0;
  hasStoreError = false;
  /** Time was advanced while it was open, by itself or by another call. */
  sawAdvance = false;
  advancesTime = false;
  /** It has outlasted its grace period of real time. */
  isBlocked = false;
  /** Its result, or the state that it left, is the failure of the run. */
  isWrong = false;
  fault: 'failure' | 'timeout' | 'crash' | undefined;
  /** Bisim made it only to see whether the code still serves after a fault. */
  isAfterFault = false;
  /** The same call a virtual day later, if this one gave up although it ran alone. */
  lateRepeat: ScheduledCall | undefined;
  /** Its fault struck inside a store's callback, such as that of a transaction. */
  hasFaultInCallback = false;
  readonly storeChoices: StoreChoice[] = [];
  /** What its store calls do to the data, as far as their store says. */
  readonly accesses: Set<StoreCall['access']> = new Set();
  readonly #counts = new Map<string, number>();

  /** `name` is the label, with a number if another open call has the same. */
  constructor(
    readonly name: string,
    readonly label: number,
    readonly choice: unknown,
    readonly beganAt: number,
    readonly episode: { readonly hasFault: boolean; readonly calls: readonly ScheduledCall[] },
  ) {
    this.lastRanAt = beganAt;
  }

  get result(): OpenCall['result'] {
    return this.open?.result;
  }

  get isRunning(): boolean {
    return this.result === undefined && this.fault !== 'crash';
  }

  get isWaiting(): boolean {
    return this.isRunning && this.held.length === 0;
  }

  /** Whether the code is one method that awaits nothing, although it may set timers for later. */
  get awaitsOnlyInBinding(): boolean {
    const { promises, callbacks } = this.created;
    return promises + callbacks === 1 || (promises === 1 && this.hasSettledAtOnce);
  }

  get isBeforeCommit(): boolean {
    return this.held.some(({ pause }) => pause.kind === 'commit');
  }

  get hasThrown(): boolean {
    return this.result !== undefined && 'error' in this.result;
  }

  /** Whether it only reads, without asking for consistency, while another call writes. */
  get readsDuringWrite(): boolean {
    if (!this.accesses.has('eventual-read') || this.accesses.has('write')) return false;
    return this.episode.calls.some(
      ({ accesses, beganAt, closedAt }) =>
        accesses.has('write') && beganAt <= this.closedAt && this.beganAt <= closedAt,
    );
  }

  get isTaken(): boolean {
    const { result } = this;
    return result !== undefined && 'answer' in result && result.answer !== false;
  }

  /** Counts an event of this call, and returns how often it has occurred. */
  count(event: string): number {
    this.#counts.set(event, this.countOf(event) + 1);
    return this.countOf(event);
  }

  countOf(event: string): number {
    return this.#counts.get(event) ?? 0;
  }
}

export interface HeldPause {
  readonly pause: Pause;
  /** Identifies the pause within its call, as in `before update#1`. */
  readonly place: string;
  /** The start of the SQL statement, if any, which tells branches of the code apart. */
  readonly statement: string;
  /** The number of store calls that the call has made up to here. */
  readonly ordinal: number;
  /** The call and its result as text, made before the store or the code can change them. */
  readonly details: { readonly text: string; result?: string; waitsFor?: string };
  /** Orders the pauses of all calls by the time at which they began. */
  readonly sequence: number;
  /** It is a commit, and another store call waits for its locks. */
  isAwaited?: boolean;
  /** Lets the code continue, or with an error makes its store call fail. */
  readonly resume: (error?: Error) => void;
}

type PauseDescription = Omit<HeldPause, 'pause' | 'resume' | 'sequence'>;

/** Marks the code of `observe` and `choices`, whose store calls are not scheduled. */
const unscheduled = Symbol('unscheduled');
const currentCall = new AsyncLocalStorage<ScheduledCall | typeof unscheduled>();

/** Formatting arguments is slow, so the first store calls are only counted. */
const uncomparedRepeats = 3;
const statementLength = 60;
/** A transaction makes many similar calls, so only this many suggest that it polls. */
const callbackRepeatsMax = 32;
const valueLengthMax = 1_000;
/** A long list of plain columns, such as `"t"."id" AS "t_id", …`, after its first. */
const columnList =
  /\b((?:SELECT|RETURNING) [^ ,]+(?: AS [^ ,]+)?)(?:, [\w."`:]+(?: AS [\w"`]+)?(?=[ ,'])){4,}/gi;

const timerTypes: ReadonlySet<string> = new Set(['Timeout', 'VirtualTimer']);

export const isInCall = (): boolean => currentCall.getStore() instanceof ScheduledCall;

export function countAsyncResources(): AsyncHook {
  const init = (id: number, type: string): void => {
    const call = currentCall.getStore();
    if (!(call instanceof ScheduledCall) || call.hasPaused) return;
    const kind = type === 'PROMISE' ? 'promises' : 'callbacks';
    if (call.created[kind] >= 2) return;
    if (!isBelowBinding()) {
      call.setsTimer ||= timerTypes.has(type);
      return;
    }
    call.created[kind] += 1;
    if (kind === 'promises') call.promise = { id, createdIn: executionAsyncId() };
  };
  const promiseResolve = (id: number): void => {
    const call = currentCall.getStore();
    if (call instanceof ScheduledCall && call.promise?.id === id)
      call.hasSettledAtOnce = call.promise.createdIn === executionAsyncId();
  };
  return createHook({ init, promiseResolve }).enable();
}

export class CallControl implements Controller {
  /** The calls that have begun since the instance was last idle. */
  calls: ScheduledCall[] = [];
  /** The call that the latest step advanced. */
  current: ScheduledCall | undefined;
  /** The call that has asked to advance time since the event loop last ran to its end. */
  advancing: ScheduledCall | undefined;
  #onProgress: (() => void) | undefined;
  timeLimitMs = -Infinity;
  /** From now on each call runs alone. */
  isSequential = false;
  readonly #storeCalls = new Map<StoreCall, PauseDescription>();
  readonly #callers = new Map<StoreCall, ScheduledCall>();
  #pauses = 0;
  readonly #onReturn: (call: ScheduledCall) => void;
  readonly #onUnpaused: (call: ScheduledCall, held: HeldPause) => void;

  /**
   * `wantsCallSites` also makes it record arguments. `onReturn` is called as each call returns,
   * and `onUnpaused` for each store call that begins without a pause.
   */
  constructor(
    readonly wantsCallSites: boolean,
    onReturn: (call: ScheduledCall) => void,
    onUnpaused: (call: ScheduledCall, held: HeldPause) => void,
  ) {
    this.#onReturn = onReturn;
    this.#onUnpaused = onUnpaused;
  }

  get isCallWaiting(): boolean {
    return this.calls.some(({ isWaiting }) => isWaiting);
  }

  get hasOverlap(): boolean {
    return this.calls.filter(({ isRunning }) => isRunning).length > 1;
  }

  get mayPreempt(): boolean {
    return !this.isSequential && this.runningCall() !== undefined;
  }

  get mayAdvance(): boolean {
    return !this.calls.some(({ advancesTime, held }) => advancesTime && held.length > 0);
  }

  begin(call: ScheduledCall, start: (onEnded: () => void) => OpenCall): void {
    this.current = call;
    call.open = currentCall.run(call, start, () => {
      const [storeCall] = call.held.flatMap(({ pause }) =>
        'storeCall' in pause ? pause.storeCall : [],
      );
      call.unawaitedMethod = storeCall?.method;
      this.#onReturn(call);
      this.#reportProgress();
    });
  }

  /** Runs a function of the binding whose store calls must not be held. */
  runUnscheduled<T>(work: () => T): T {
    return currentCall.run(unscheduled, work);
  }

  /**
   * Work belongs to the call that started it. Once that call has ended, its timers and callbacks
   * belong to the call that triggers them, such as a tick of the clock.
   */
  runningCall({ within = [] }: Partial<StoreCall> = {}): ScheduledCall | undefined {
    // A store with a queue runs the callback of one call in the context of another.
    const owners = within.map((each) => this.#callers.get(each));
    const context = currentCall.getStore();
    const origin = owners.find((each) => each === context) ?? owners[0] ?? context;
    if (origin === unscheduled) return undefined;
    const isAlive =
      origin !== undefined && (origin.closedAt === Infinity || origin.fault === 'crash');
    return isAlive ? origin : (this.advancing ?? this.current);
  }

  onAdvance(): void {
    const call = this.runningCall();
    if (call !== undefined) [this.advancing, call.advancesTime] = [call, true];
    for (const each of this.calls) each.sawAdvance ||= each.closedAt === Infinity;
  }

  hold(pause: Pause): Promise<void> {
    const call = this.runningCall('storeCall' in pause ? pause.storeCall : {});
    if (call === undefined) return Promise.resolve();
    return new Promise((resolve, reject) => {
      const resume = (error?: Error): void => {
        call.held.splice(call.held.indexOf(held), 1);
        if (pause.kind === 'before' && error === undefined) call.runningStoreCalls += 1;
        if (error === undefined) resolve();
        else reject(error);
      };
      const held = { pause, resume, sequence: (this.#pauses += 1), ...this.#describe(call, pause) };
      call.held.push(held);
      call.hasPaused = true;
      call.hasOwnPause ||= currentCall.getStore() === call;
      this.#reportProgress();
    });
  }

  noteUnpaused(storeCall: StoreCall, isLazy: boolean): void {
    const call = this.runningCall(storeCall);
    if (call === undefined) return;
    if (isLazy) return void (call.unpausedMethod = storeCall.method);
    const pause = { kind: 'before', storeCall } as const;
    call.runningStoreCalls += 1;
    const description = this.#describe(call, pause);
    this.#onUnpaused(call, { pause, resume: () => undefined, sequence: 0, ...description });
  }

  noteBlocked(storeCall: StoreCall, holders: readonly StoreCall[]): void {
    for (const held of this.calls.flatMap((call) => call.held))
      if (held.pause.kind === 'commit' && holders.includes(held.pause.storeCall))
        held.isAwaited = true;
    const details = this.#storeCalls.get(storeCall)?.details;
    if (details === undefined) return;
    const names = holders.map((holder) => this.#callers.get(holder)?.name ?? 'another connection');
    details.waitsFor ??= [...new Set(names)].join(' and ');
  }

  /** Resolves to true when a call returns or pauses, or to false after `ms` of real time. */
  awaitProgress(ms: number, signal: AbortSignal | undefined): Promise<boolean> {
    return new Promise((resolve) => {
      const end = (hasProgressed: boolean): void => {
        realTimers.clearTimeout(timer);
        signal?.removeEventListener('abort', giveUp);
        this.#onProgress = undefined;
        resolve(hasProgressed);
      };
      const giveUp = (): void => end(false);
      const timer = realTimers.setTimeout(giveUp, ms);
      signal?.addEventListener('abort', giveUp);
      this.#onProgress = () => end(true);
    });
  }

  #reportProgress(): void {
    // Time passes for a sleeping call only until something happens.
    this.timeLimitMs = -Infinity;
    this.#onProgress?.();
  }

  #describe(call: ScheduledCall, pause: Pause): PauseDescription {
    if (!('storeCall' in pause)) {
      const text = pause.kind === 'message' ? `message ${pause.route}` : 'pause';
      return { place: `${text}#${call.count(text)}`, statement: '', ordinal: 0, details: { text } };
    }
    const { storeCall } = pause;
    const { method, args, result, within } = storeCall;
    const before = this.#storeCalls.get(storeCall);
    if (pause.kind === 'commit' && before !== undefined)
      return { ...before, place: before.place.replace('before', 'commit') };
    if (pause.kind === 'after' && before !== undefined) {
      call.runningStoreCalls -= 1;
      call.hasStoreError ||= 'error' in result!;
      const remark = storeCall.chosen ? `(${storeCall.chosen.text}) ` : '';
      if (this.wantsCallSites) before.details.result = remark + formatStoreResult(result!);
      return { ...before, place: before.place.replace('before', 'after') };
    }
    const [first] = unpackQuery(args);
    const isStatement = typeof first === 'string' && first.includes(' ');
    const statement = isStatement ? first.slice(0, statementLength) : '';
    // Separate numbers keep a saved schedule valid whether or not callbacks are scheduled.
    const name = within === undefined ? method : `callback ${method}`;
    const repeats = call.count(`${name} ${statement}`);
    if (within === undefined || repeats > callbackRepeatsMax) {
      call.repeats = repeats;
      call.equalRepeats =
        repeats > uncomparedRepeats ? call.count(`${name}(${inspect(args, { depth: 4 })})`) : 0;
    }
    const description = {
      place: `before ${name}#${call.count(name)}`,
      statement,
      ordinal: (call.storeCalls += 1),
      details: {
        text: `${method}(${this.wantsCallSites ? unpackQuery(args).map(formatValue).join(', ') : '…'})`,
      },
    };
    this.#storeCalls.set(storeCall, description);
    this.#callers.set(storeCall, call);
    call.accesses.add(storeCall.access);
    return description;
  }
}

/** Turns `query({ text, values })` and a tagged template into `query(text, values)`. */
function unpackQuery(args: readonly unknown[]): readonly unknown[] {
  const [first, ...rest] = args;
  const { sql, text = sql, values = rest.shift(), raw } = Object(first) as Record<string, unknown>;
  if (Array.isArray(raw))
    return [raw.reduce((sum, part, i) => `${sum}$${i}${part}`), args.slice(1).map(unpackFragment)];
  return typeof text === 'string' && Array.isArray(values) ? [text, values, ...rest] : args;
}

const unpackFragment = (value: unknown): unknown => Reflect.get(Object(value), 'strings') ?? value;

function formatStoreResult(result: NonNullable<StoreCall['result']>): string {
  if ('error' in result)
    return `throws ${result.error instanceof Error ? result.error.message : formatValue(result.error)}`;
  return formatValue(result.value);
}

function formatValue(value: unknown): string {
  // The results of SQL drivers and the commands of the AWS SDK have much else besides their data.
  const { rows, command, rowCount, input, constructor } = Object(value) as Record<string, unknown>;
  const isWrite = typeof command === 'string' && command !== 'SELECT';
  if (isWrite && Array.isArray(rows) && rows.length === 0)
    return typeof rowCount === 'number' ? `${command} ${rowCount}` : command;
  if (Array.isArray(rows)) return `rows ${formatValue(rows)}`;
  if (typeof constructor === 'function' && constructor.name.endsWith('Command'))
    return `${constructor.name} ${formatValue(input)}`;
  if (typeof value === 'function') return '[function]';
  if (Object.hasOwn(Object(value) as object, '$metadata')) {
    const { $metadata: _, ...data } = value as Record<string, unknown>;
    return formatValue(data);
  }
  const compact = typeof value === 'string' ? value.trim().replaceAll(/\s+/g, ' ') : value;
  const whole = inspect(compact, { depth: 8, breakLength: Infinity, compact: true });
  const text = whole.replaceAll(columnList, '$1, …');
  // A statement ends with its condition.
  const half = valueLengthMax / 2;
  return text.length <= valueLengthMax ? text : `${text.slice(0, half)}…${text.slice(-half)}`;
}
