/**
 * Simulated clients that write, read and compare-and-set a few keys, and record their history.
 * Usually every written value is unique, so that a lost write shows. Alternatively, a few values
 * repeat, so that a condition that was false can become true again.
 */
import { checkLinearizable, kv } from 'bisim/history';
import type { Operation } from 'bisim/history';
import { OutcomeUnknown, Unavailable } from '../../src/services/requests/client.ts';
import type { Client } from '../../src/services/requests/client.ts';
import type { Events } from './events.ts';
import type { ProcessLife } from './processLife.ts';
import type { SeededRandom } from './seededRandom.ts';

/** The client operations that the workload needs, wherever the keys are stored. */
export type KeyClient = Pick<Client, 'get' | 'eventualGet' | 'put' | 'putIf' | 'delete'>;

export interface SimulatedClient {
  readonly client: Client;
  readonly life: ProcessLife;
  /** The timeout of each call. */
  readonly timeoutMs: number;
}

export interface WorkloadOptions {
  readonly events: Events;
  readonly random: SeededRandom;
  readonly keys: readonly string[];
  /** The mean pause between a client's calls. */
  readonly restUs: number;
  /** Whether a few values repeat, instead of each being unique. */
  readonly repeats: boolean;
  /** Values are padded to this size. The history records them without the padding. */
  readonly valueBytes: number;
  /** The rates of the nodes' clocks, if any differs from the clients'. */
  readonly rates?: readonly number[];
  /** The fraction of writes that delete their key, where values do not repeat. Default: 0. */
  readonly deletes?: number;
}

const textOf = (value: string | null): string | null => value?.trimEnd() ?? null;

/**
 * A client's estimate of a node's clock can be this old: up to a minute before the call, plus the
 * ten seconds that the call may take.
 */
const toldUs = 70_000_000;
/** The allowance for a late write, in addition to what a slow clock has lost in that time. */
const graceUs = 2_000_000;
const repeated = [null, '', 'a'];

type Call = Pick<Operation, 'op' | 'key' | 'value' | 'eventual'>;
type Outcome = Pick<Operation, 'status' | 'result'>;

export class Workload {
  readonly history: Operation[] = [];
  /** The first violation that a client has observed. */
  wrong: string | undefined;
  readonly #o: WorkloadOptions;
  /** For each unique value, the time at which its writer times out. */
  readonly #waitedFor = new Map<string, number>();
  readonly #chosen = new Set<string>();
  readonly #timeouts = new Map<KeyClient, number>();
  #written = 0;
  #running = 0;
  #ended = false;

  constructor(o: WorkloadOptions) {
    this.#o = o;
  }

  /** Called when a leader accepts a write. That must not happen after its client has timed out. */
  taken(value: string | null): void {
    const untilUs = this.#waitedFor.get(textOf(value) ?? '');
    if (untilUs === undefined) return;
    const { events, rates = [] } = this.#o;
    const lateUs = events.nowUs - untilUs;
    const driftUs = (1 - Math.min(1, ...rates)) * Math.min(events.nowUs, toldUs);
    if (lateUs <= graceUs + driftUs) return;
    this.wrong ??= `'${textOf(value)}' is written ${lateUs / 1e6} s after its client has stopped waiting`;
  }

  /**
   * Called when a write is chosen. A unique value is chosen at most once, whichever idempotency
   * tokens its attempts had.
   */
  chosen(value: string | null): void {
    const text = textOf(value) ?? '';
    if (!this.#waitedFor.has(text)) return;
    if (this.#chosen.has(text)) this.wrong ??= `'${text}' is written twice`;
    this.#chosen.add(text);
  }

  /** Stops the clients from starting new calls. */
  end(): void {
    this.#ended = true;
  }

  /** The number of clients that have not finished. */
  get running(): number {
    return this.#running;
  }

  /**
   * Checks the history for linearizability. Returns the violation and the time of the last
   * operation involved.
   */
  judge(): { readonly why: string; readonly lastUs: number } | undefined {
    const limits = { explainMs: 1_000, limitMs: 60_000 };
    const { verdict, reason, operationsInvolved } = checkLinearizable(this.history, kv, limits);
    if (verdict === 'ok') return undefined;
    const lastUs = Math.max(0, ...(operationsInvolved ?? []).map((o) => o.return ?? o.invoke));
    return { why: `the history is not linearizable: ${verdict}: ${reason ?? ''}`, lastUs };
  }

  /** Runs one client until `end` is called. */
  async run(
    name: string,
    client: KeyClient,
    { life, timeoutMs }: Omit<SimulatedClient, 'client'>,
  ): Promise<void> {
    this.#timeouts.set(client, timeoutMs);
    const { random, keys, restUs } = this.#o;
    const seen = new Map<string, string | null>();
    this.#running += 1;
    for (let round = 0; ; round += 1) {
      await life.wait(1 + random.around(restUs));
      if (this.#ended) break;
      const by = `${name}.${round}`;
      const key = random.pick(keys);
      const kind = random.below(10);
      if (kind < 3) await this.put(by, client, key);
      else if (kind < 6) await this.putIf(by, client, key, seen.get(key) ?? null);
      else if (kind < 7) await this.eventualGet(by, client, key);
      else {
        const { status, result } = await this.get(by, client, key);
        if (status === 'ok') seen.set(key, result as string | null);
      }
    }
    this.#running -= 1;
  }

  get(by: string, client: KeyClient, key: string): Promise<Outcome> {
    return this.call(by, { op: 'get', key }, () => client.get(key).then(textOf));
  }

  eventualGet(by: string, client: KeyClient, key: string): Promise<Outcome> {
    return this.call(by, { op: 'get', key, eventual: true }, () =>
      client.eventualGet(key).then(textOf),
    );
  }

  put(by: string, client: KeyClient, key: string): Promise<Outcome> {
    const value = this.#next();
    this.#waits(client, value);
    if (value === null)
      return this.call(by, { op: 'delete', key }, () => client.delete(key).then(() => null));
    const filled = this.#filled(value);
    return this.call(by, { op: 'put', key, value }, () => client.put(key, filled).then(() => null));
  }

  putIf(by: string, client: KeyClient, key: string, seen: string | null): Promise<Outcome> {
    const value = this.#next();
    const change = [seen, value];
    this.#waits(client, value);
    const [filled, expected] = [value && this.#filled(value), seen && this.#filled(seen)];
    return this.call(by, { op: 'cas', key, value: change }, () =>
      client.putIf(key, filled, expected),
    );
  }

  #waits(client: KeyClient, value: string | null): void {
    const timeoutMs = this.#timeouts.get(client);
    if (value === null || value === '' || this.#o.repeats || timeoutMs === undefined) return;
    this.#waitedFor.set(value, this.#o.events.nowUs + timeoutMs * 1_000);
  }

  #filled(value: string): string {
    return value === '' ? value : value.padEnd(this.#o.valueBytes);
  }

  /**
   * Returns the next value to write, or null for a delete. Occasionally it is the empty string,
   * which is easily confused with no value.
   */
  #next(): string | null {
    const { random, repeats, deletes = 0 } = this.#o;
    if (repeats) return random.pick(repeated);
    if (deletes > 0 && random.chance(deletes)) return null;
    if (random.chance(0.02)) return '';
    return `v${(this.#written += 1)}`;
  }

  async call(process: string, call: Call, act: () => Promise<unknown>): Promise<Outcome> {
    const { events } = this.#o;
    const invoke = events.nowUs;
    const at = this.history.length;
    // The call is recorded first, so that it is in the history even if it never returns.
    this.history.push({ process, ...call, status: 'info', invoke, return: null });
    const outcome = await act().then(
      (result): Outcome => ({ status: 'ok', result: result ?? null }),
      (error: unknown): Outcome => {
        if (error instanceof OutcomeUnknown) return { status: 'info' };
        if (error instanceof Unavailable) return { status: 'fail' };
        this.wrong ??= `${process}: ${call.op} of ${String(call.key)}: ${String(error)}`;
        return { status: 'info' };
      },
    );
    const end = outcome.status === 'info' ? null : events.nowUs;
    this.history[at] = { process, ...call, ...outcome, invoke, return: end };
    return outcome;
  }
}
