/**
 * A synthetic client that writes an item through the public endpoint every second, and reads it
 * back.
 *
 * Invariants:
 * - The canary probes at the same rate during an outage as at any other time.
 * - A wrong value counts as a failure.
 */
import type { Clock, Timer } from '../../world/clock.ts';
import type { Kind } from './counts.ts';
import { printable } from './report.ts';
import type { CanaryReport, Report } from './report.ts';
import { Reporter } from './reporter.ts';

export const canaryTable = 'triad-canary';
/** The request timeout, which is twice as long as a failover takes. */
export const patienceMs = 5_000;
const probeMs = 1_000;
const reportMs = 5_000;
/** Several keys spread the probes over partitions, and each probe ends before its key is reused. */
const keys = 16;
/** The time allowed for creating the canary's table. */
const makingMs = 60_000;

export interface Answer {
  /** The error's name without `Exception`, or the reason why no response came. */
  readonly error?: string;
  readonly json: Readonly<Record<string, unknown>>;
}

export interface CanaryOptions {
  readonly zone: string;
  readonly clock: Clock;
  /** Calls a DynamoDB operation. Rejects if no readable response arrives. */
  readonly ask: (operation: string, request: object) => Promise<Answer>;
  /** Sends a report directly to the control plane, because the endpoint may be what is failing. */
  readonly send: (report: CanaryReport) => Promise<void>;
  /**
   * Called with the reason when probes start to fail, and with undefined when they succeed again.
   */
  readonly changed: (why: string | undefined) => void;
}

const table = {
  TableName: canaryTable,
  BillingMode: 'PAY_PER_REQUEST',
  AttributeDefinitions: [{ AttributeName: 'key', AttributeType: 'S' }],
  KeySchema: [{ AttributeName: 'key', KeyType: 'HASH' }],
};

const throttlings = ['ProvisionedThroughputExceeded', 'Throttling'];

type Item = Readonly<Record<string, { readonly S?: string } | undefined>>;

const probeOf = ({ by, probe }: Item): string => `${by?.S} ${probe?.S}`;

export class Canary {
  readonly #o: CanaryOptions;
  readonly #reporter: Reporter;
  readonly #timer: Timer;
  /** For each key, the last probe of another canary that was read in place of this canary's own. */
  readonly #foreign = new Map<string | undefined, string>();
  #probes = 0;
  #why = '';
  #isFailing = false;
  #missedMs: number | undefined;
  #isClosed = false;

  constructor(o: CanaryOptions) {
    this.#o = o;
    const send = (report: Report): Promise<void> =>
      o.send({ ...report, by: 'canary', zone: o.zone, why: this.#why, isLast: this.#isClosed });
    this.#reporter = new Reporter({ clock: o.clock, everyMs: reportMs, send });
    this.#timer = o.clock.every(probeMs, () => {
      this.#probe().catch((error: unknown) => o.changed(String(error)));
    });
  }

  async #probe(): Promise<void> {
    this.#reporter.wake();
    this.#probes += 1;
    const Key = { key: { S: `${this.#o.zone} ${this.#probes % keys}` } };
    const Item = { ...Key, by: { S: this.#reporter.name }, probe: { S: String(this.#probes) } };
    const put = await this.#ask('PutItem', { TableName: canaryTable, Item });
    if (await this.#makesTable(put)) return;
    const isWritten = this.#count('write', put.error);
    const got = await this.#ask('GetItem', { TableName: canaryTable, Key, ConsistentRead: true });
    const isWrong = put.error === undefined && !this.#isAsWritten(got.json['Item'] as Item, Item);
    const isRead = this.#count(
      'read',
      got.error ?? (isWrong ? 'the value read differs from the value written' : undefined),
    );
    const isFailing = !isWritten || !isRead;
    if (isFailing === this.#isFailing || this.#isClosed) return;
    this.#isFailing = isFailing;
    this.#o.changed(isFailing ? this.#why : undefined);
  }

  /**
   * Whether a read returned the probe that was written. A second canary in the zone may have
   * overwritten it, but reading the same foreign probe twice means that a write was lost.
   */
  #isAsWritten(read: Item | undefined, written: Item): boolean {
    if (read?.['by'] === undefined) return false;
    if (read['by'].S === written['by']?.S) return probeOf(read) === probeOf(written);
    const key = written['key']?.S;
    const isNew = this.#foreign.get(key) !== probeOf(read);
    this.#foreign.set(key, probeOf(read));
    return isNew;
  }

  /**
   * Creates the table if it is missing. Returns true while its absence does not yet count as a
   * failure.
   */
  async #makesTable({ error }: Answer): Promise<boolean> {
    if (error === undefined) this.#missedMs = undefined;
    if (error !== 'ResourceNotFound') return false;
    const nowMs = this.#o.clock.nowMs();
    const isEarly = nowMs - (this.#missedMs ??= nowMs) < makingMs;
    await this.#ask('CreateTable', table);
    return isEarly;
  }

  #ask(operation: string, request: object): Promise<Answer> {
    if (this.#isClosed) return Promise.resolve({ error: 'ended', json: {} });
    return new Promise((done) => {
      const error = `no answer in ${patienceMs / 1_000} s`;
      const late = this.#o.clock.after(patienceMs, () => done({ error, json: {} }));
      const answered = (answer: Answer): void => {
        late.cancel();
        done(answer);
      };
      this.#o
        .ask(operation, request)
        .then(answered, (thrown: NodeJS.ErrnoException) =>
          answered({ error: thrown.message || String(thrown.code), json: {} }),
        );
    });
  }

  /**
   * Counts a request, and returns false if it failed. The canary's requests are valid, so any error
   * other than throttling is the service's fault.
   */
  #count(kind: Kind, error: string | undefined): boolean {
    if (this.#isClosed) return true;
    const hasFailed = error !== undefined && !throttlings.includes(error);
    if (hasFailed) this.#why = printable(`a ${kind}: ${error}`);
    this.#reporter.count({ kind, tables: [] }, hasFailed);
    return !hasFailed;
  }

  /** Stops probing, and sends a final report that announces the shutdown. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#timer.cancel();
    this.#reporter.wake();
    await this.#reporter.close();
  }
}
