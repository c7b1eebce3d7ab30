/**
 * Simulated clients that write, read and compare-and-set a few keys, and record their history.
 * Usually every written value is unique, so that a lost write shows. Alternatively, a few values
 * repeat, so that a condition that was false can become true again.
 */
import { checkLinearizable, kv } from 'bisim/history';
import type { Operation } from 'bisim/history';
import { OutcomeUnknown, Unavailable } from '../../src/services/requests/client.ts';
import type { Client } from '../../src/services/requests/client.ts';
import type { EventQueue } from './events.ts';
import { callText, excerpt } from './failureContext.ts';
import type { SimulatedProcess } from './simulatedProcess.ts';
import type { SeededRandom } from './seededRandom.ts';
import { searchVerdict } from './searchVerdict.ts';

/** The client operations that the workload needs, wherever the keys are stored. */
export type KeyClient = Pick<Client, 'get' | 'eventualGet' | 'put' | 'putIf' | 'delete'>;

export interface SimulatedClient {
  readonly client: Client;
  readonly proc: SimulatedProcess;
  /** The timeout of each call. */
  readonly timeoutMs: number;
}

export interface WorkloadOptions {
  readonly events: EventQueue;
  readonly random: SeededRandom;
  readonly keys: readonly string[];
  /** The mean pause between a client's calls. */
  readonly thinkTimeUs: number;
  /** Whether a few values repeat, instead of each being unique. */
  readonly repeats: boolean;
  /** Values are padded to this size. The history records them without the padding. */
  readonly valueBytes: number;
  /** The speeds of the nodes' clocks relative to the clients', if any is not 1. */
  readonly rates?: readonly number[];
  /**
   * The fraction of writes that delete their key. It applies only if values are unique. Default: 0.
   */
  readonly deletes?: number;
}

const unpadded = (value: string | null): string | null => value?.trimEnd() ?? null;

/**
 * A client converts its deadline to a node's clock using an estimate of that clock. The estimate
 * can be this old: up to a minute before the call, plus the ten seconds that the call may take.
 */
const clockEstimateAgeUsMax = 70_000_000;
/**
 * A leader may accept a write this long after its client's timeout, plus the time that a slow node
 * clock has lost since the client's estimate.
 */
const graceUs = 2_000_000;
const repeatedValues = [null, '', 'a'];

type Call = Pick<Operation, 'op' | 'key' | 'value' | 'eventual'>;
type Outcome = Pick<Operation, 'status' | 'result'>;

export class Workload {
  readonly history: Operation[] = [];
  /** The first violation that a client has observed. */
  failure: string | undefined;
  /** While this is set, the clients of `run` start no calls. */
  isPaused = false;
  readonly #options: WorkloadOptions;
  /** For each unique value, the time at which its writer times out. */
  readonly #deadlinesUs = new Map<string, number>();
  readonly #chosenValues = new Set<string>();
  readonly #timeoutsMs = new Map<KeyClient, number>();
  #valueCount = 0;
  #runningCount = 0;
  #isStopped = false;

  constructor(options: WorkloadOptions) {
    this.#options = options;
  }

  /** Called when a leader accepts a write. That must not happen after its client has timed out. */
  onAccepted(value: string | null): void {
    const untilUs = this.#deadlinesUs.get(unpadded(value) ?? '');
    if (untilUs === undefined) return;
    const { events, rates = [] } = this.#options;
    const lateUs = events.nowUs - untilUs;
    const driftUs = (1 - Math.min(1, ...rates)) * Math.min(events.nowUs, clockEstimateAgeUsMax);
    if (lateUs <= graceUs + driftUs) return;
    this.failure ??= `'${unpadded(value)}' is written ${lateUs / 1e6} s after its client has stopped waiting`;
  }

  /**
   * Called when a write is chosen. A unique value is chosen at most once, whichever idempotency
   * tokens its attempts had.
   */
  onChosen(value: string | null): void {
    const text = unpadded(value) ?? '';
    if (!this.#deadlinesUs.has(text)) return;
    if (this.#chosenValues.has(text)) this.failure ??= `'${text}' is written twice`;
    this.#chosenValues.add(text);
  }

  /** Stops the clients from starting new calls. */
  stop(): void {
    this.#isStopped = true;
  }

  /** Describes the calls without a known outcome whose key the failure quotes. */
  pendingCallsIn(failure: string): readonly string[] {
    return this.history
      .filter(({ status, key }) => status === 'info' && failure.includes(excerpt(key)))
      .map(callText);
  }

  /** The number of clients that have not finished. */
  get running(): number {
    return this.#runningCount;
  }

  /**
   * Checks the history for linearizability. On a violation, returns its description (`why`) and the
   * time of the last operation involved (`lastUs`).
   */
  checkHistory(): { readonly why: string; readonly lastUs: number } | undefined {
    const limits = { explainMs: 1_000, limitMs: 60_000 };
    const result = checkLinearizable(this.history, kv, limits);
    const { verdict, reason, operationsInvolved } = result;
    if (searchVerdict(result) === 'ok') return undefined;
    const lastUs = Math.max(
      0,
      ...(operationsInvolved ?? []).map((operation) => operation.return ?? operation.invoke),
    );
    const summary = `the history is not linearizable: ${verdict}: ${reason ?? ''}`;
    return { why: [summary, ...(operationsInvolved ?? []).map(callText)].join('\n'), lastUs };
  }

  /** Runs one client until `stop` is called. */
  async run(
    name: string,
    client: KeyClient,
    { proc, timeoutMs }: Omit<SimulatedClient, 'client'>,
  ): Promise<void> {
    this.#timeoutsMs.set(client, timeoutMs);
    const { random, keys, thinkTimeUs } = this.#options;
    const lastReadValues = new Map<string, string | null>();
    this.#runningCount += 1;
    for (let round = 0; ; round += 1) {
      await proc.wait(1 + random.exponential(thinkTimeUs));
      if (this.#isStopped) break;
      if (this.isPaused) continue;
      const caller = `${name}.${round}`;
      const key = random.pick(keys);
      const roll = random.below(10);
      if (roll < 3) await this.put(caller, client, key);
      else if (roll < 6) await this.putIf(caller, client, key, lastReadValues.get(key) ?? null);
      else if (roll < 7) await this.eventualGet(caller, client, key);
      else {
        const { status, result } = await this.get(caller, client, key);
        if (status === 'ok') lastReadValues.set(key, result as string | null);
      }
    }
    this.#runningCount -= 1;
  }

  get(caller: string, client: KeyClient, key: string): Promise<Outcome> {
    return this.call(caller, { op: 'get', key }, () => client.get(key).then(unpadded));
  }

  eventualGet(caller: string, client: KeyClient, key: string): Promise<Outcome> {
    return this.call(caller, { op: 'get', key, eventual: true }, () =>
      client.eventualGet(key).then(unpadded),
    );
  }

  put(caller: string, client: KeyClient, key: string): Promise<Outcome> {
    const value = this.#nextValue();
    this.#recordDeadline(client, value);
    if (value === null)
      return this.call(caller, { op: 'delete', key }, () => client.delete(key).then(() => null));
    const padded = this.#pad(value);
    return this.call(caller, { op: 'put', key, value }, () =>
      client.put(key, padded).then(() => null),
    );
  }

  putIf(
    caller: string,
    client: KeyClient,
    key: string,
    expectedValue: string | null,
  ): Promise<Outcome> {
    const value = this.#nextValue();
    const change = [expectedValue, value];
    this.#recordDeadline(client, value);
    const [padded, expected] = [
      value && this.#pad(value),
      expectedValue && this.#pad(expectedValue),
    ];
    return this.call(caller, { op: 'cas', key, value: change }, () =>
      client.putIf(key, padded, expected),
    );
  }

  #recordDeadline(client: KeyClient, value: string | null): void {
    const timeoutMs = this.#timeoutsMs.get(client);
    if (value === null || value === '' || this.#options.repeats || timeoutMs === undefined) return;
    this.#deadlinesUs.set(value, this.#options.events.nowUs + timeoutMs * 1_000);
  }

  #pad(value: string): string {
    return value === '' ? value : value.padEnd(this.#options.valueBytes);
  }

  /**
   * Returns the next value to write, or null for a delete. Occasionally it is the empty string,
   * which is easily confused with no value.
   */
  #nextValue(): string | null {
    const { random, repeats, deletes = 0 } = this.#options;
    if (repeats) return random.pick(repeatedValues);
    if (deletes > 0 && random.chance(deletes)) return null;
    if (random.chance(0.02)) return '';
    return `v${(this.#valueCount += 1)}`;
  }

  async call(process: string, call: Call, perform: () => Promise<unknown>): Promise<Outcome> {
    const { events } = this.#options;
    const invoke = events.nowUs;
    const historyIndex = this.history.length;
    // The call is recorded first, with the status `info` (outcome unknown), so that it is in the
    // history even if it never returns.
    this.history.push({ process, ...call, status: 'info', invoke, return: null });
    const outcome = await perform().then(
      (result): Outcome => ({ status: 'ok', result: result ?? null }),
      (error: unknown): Outcome => {
        if (error instanceof OutcomeUnknown) return { status: 'info' };
        if (error instanceof Unavailable) return { status: 'fail' };
        this.failure ??= `${process}: ${call.op} of ${String(call.key)}: ${String(error)}`;
        return { status: 'info' };
      },
    );
    const returnedUs = outcome.status === 'info' ? null : events.nowUs;
    this.history[historyIndex] = { process, ...call, ...outcome, invoke, return: returnedUs };
    return outcome;
  }
}
