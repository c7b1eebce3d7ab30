/**
 * A customer who never rests: each second it writes an item through the public endpoint, and reads it back. What
 * must hold: it asks as often in an outage as on a good day, and an answer that is wrong is a failure too.
 */
import type { Clock, Timer } from '../../world/clock.ts';
import type { Kind } from './counts.ts';
import { printable } from './report.ts';
import type { CanaryReport, Report } from './report.ts';
import { Reporter } from './reporter.ts';

export const canaryTable = 'triad-canary';
/** A failover takes half of it. */
export const patienceMs = 5_000;
const probeMs = 1_000;
const reportMs = 5_000;
/** They spread over the partitions; a probe is over before its key is used again. */
const keys = 16;
/** So long its table may take to be made. */
const makingMs = 60_000;

export interface Answer {
  /** The name of an error without `Exception`, or what came in place of an answer. */
  readonly error?: string;
  readonly json: Readonly<Record<string, unknown>>;
}

export interface CanaryOptions {
  readonly zone: string;
  readonly clock: Clock;
  /** Rejects where no answer comes that can be read. */
  readonly ask: (operation: string, request: object) => Promise<Answer>;
  /** To the control plane, and not through the endpoint: that may be what fails. */
  readonly send: (report: CanaryReport) => Promise<void>;
  /** Told why, when probes begin to fail, and undefined when they succeed again. */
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
  /** By key: the last probe of another run that was read in place of this one's. */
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

  /** A second canary of the zone may have written since; but not the same probe twice. */
  #isAsWritten(read: Item | undefined, written: Item): boolean {
    if (read?.['by'] === undefined) return false;
    if (read['by'].S === written['by']?.S) return probeOf(read) === probeOf(written);
    const key = written['key']?.S;
    const isNew = this.#foreign.get(key) !== probeOf(read);
    this.#foreign.set(key, probeOf(read));
    return isNew;
  }

  /** True: the table is missing, and that is no failure yet. */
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

  /** Its requests are right, so it is the service's fault when one is refused. False: it has failed. */
  #count(kind: Kind, error: string | undefined): boolean {
    if (this.#isClosed) return true;
    const hasFailed = error !== undefined && !throttlings.includes(error);
    if (hasFailed) this.#why = printable(`a ${kind}: ${error}`);
    this.#reporter.count({ kind, tables: [] }, hasFailed);
    return !hasFailed;
  }

  /** Says that it was asked to end. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#timer.cancel();
    this.#reporter.wake();
    await this.#reporter.close();
  }
}
