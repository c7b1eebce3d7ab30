/**
 * What an endpoint tells the control plane of availability: its own answers, and the reports of its clients. What
 * must hold: no answer waits for it; names count only where they are those of tables, and a client reports of no
 * table that its key may not read.
 */
import { addTo, noCounts, wholeService } from '../services/availability/counts.ts';
import { BadReport, readReport } from '../services/availability/readReport.ts';
import type {
  Batch,
  RegionTrouble,
  Report,
  Row,
  SentReport,
} from '../services/availability/report.ts';
import { Reporter } from '../services/availability/reporter.ts';
import { hasFailedPart, subjectOf } from '../services/availability/subject.ts';
import type { Subject } from '../services/availability/subject.ts';
import type { Clock, Timer } from '../world/clock.ts';
import { apiErrorOf } from './apiErrorOf.ts';
import { mayRead } from './policy/authorization.ts';
import type { Rights } from './policy/authorization.ts';
import { ApiError, unavailable, validation } from './errors.ts';
import type { Json } from './errors.ts';
import type { Table } from './table/table.ts';
import type { Tables } from './table/tables.ts';

const reportMs = 5_000;
const tablesMs = 2_000;
/** Of all clients of one endpoint; the others try again later. */
export const reportsPerSecondMax = 100;

export interface ServedOptions {
  readonly tables: Pick<Tables, 'isKnown' | 'all'>;
  readonly clock: Clock;
  /** Absent if no other regions are configured. */
  readonly regionTroubles?: (() => readonly RegionTrouble[]) | undefined;
  /** To the control plane. */
  readonly send: (report: SentReport) => Promise<void>;
}

/** The client's own faults, and throttling, have a status below it. */
const isFailure = (thrown: unknown): boolean => apiErrorOf(thrown, () => undefined).status >= 500;

const isDenied = (thrown: unknown): boolean =>
  thrown instanceof ApiError && thrown.code === 'AccessDenied';

export class Served {
  readonly #o: ServedOptions;
  readonly #reporter: Reporter;
  readonly #regionsTimer: Timer | undefined;
  #passed = { second: 0, reports: 0 };

  constructor(o: ServedOptions) {
    this.#o = o;
    const send = (report: Report): Promise<void> => o.send({ ...report, by: 'endpoint' });
    this.#reporter = new Reporter({ clock: o.clock, everyMs: reportMs, send });
    this.#regionsTimer = o.regionTroubles && o.clock.every(reportMs, () => this.#reportRegions());
  }

  /** Does not wait for requests to count. A report that is lost is replaced by the next. */
  #reportRegions(): void {
    const regions = this.#o.regionTroubles?.() ?? [];
    if (regions.length === 0) return;
    const { name: reporter } = this.#reporter;
    this.#o.send({ by: 'endpoint', reporter, batches: [], regions }).catch(() => undefined);
  }

  /** Counts a request when it is answered. */
  watch(operation: string, request: Json, answered: Promise<Json>): void {
    const subject = subjectOf(operation, request);
    if (subject === undefined) return;
    answered.then(
      (answer) => this.#count(subject, hasFailedPart(answer)),
      (thrown: unknown) => isDenied(thrown) || this.#count(subject, isFailure(thrown)),
    );
  }

  /** Of a request that did not get to its operation. Strangers must not make the figures look better. */
  turnedAway(operation: string, thrown: unknown): void {
    const subject = subjectOf(operation, {});
    if (subject !== undefined && isFailure(thrown)) this.#count(subject, true);
  }

  #count({ kind, tables }: Subject, hasFailed: boolean): void {
    const known = tables.filter((name) => this.#o.tables.isKnown(name));
    this.#reporter.count({ kind, tables: known }, hasFailed);
  }

  /** Gives the report of a client to the control plane. `rights`: of its key; undefined: all. Throws `ApiError`. */
  async pass(json: Json, rights: Rights | undefined): Promise<Json> {
    const second = Math.floor(this.#o.clock.nowMs() / 1_000);
    if (second !== this.#passed.second) this.#passed = { second, reports: 0 };
    if ((this.#passed.reports += 1) > reportsPerSecondMax) throw unavailable();
    const { reporter, batches } = reportIn(json);
    const names = new Set(batches.flatMap(({ rows }) => rows.map(({ table }) => table)));
    names.delete(wholeService);
    const own = [...names].filter((name) => rights === undefined || mayRead(name, rights));
    const tables = await this.#tablesAmong(own);
    const kept = batches.map((batch) => withTables(batch, tables));
    await this.#o.send({ by: 'client', reporter, batches: kept }).catch(() => {
      throw unavailable();
    });
    return {};
  }

  async #tablesAmong(names: readonly string[]): Promise<ReadonlySet<string>> {
    const { tables } = this.#o;
    if (names.every((name) => tables.isKnown(name))) return new Set(names);
    const listed = await this.#allInTime();
    // Nothing would be left of it: its client keeps it, and tells it again.
    if (listed === undefined && !names.some((name) => tables.isKnown(name))) throw unavailable();
    const all = new Set(listed?.map(({ name }) => name));
    return new Set(names.filter((name) => all.has(name) || tables.isKnown(name)));
  }

  /** Undefined, where the region does not answer: reports are wanted most then. */
  #allInTime(): Promise<readonly Table[] | undefined> {
    return new Promise((done) => {
      const late = this.#o.clock.after(tablesMs, () => done(undefined));
      void this.#o.tables
        .all()
        .then(done, () => done(undefined))
        .finally(() => late.cancel());
    });
  }

  close(): Promise<void> {
    this.#regionsTimer?.cancel();
    return this.#reporter.close();
  }
}

function reportIn(json: Json): Report {
  try {
    return readReport(json);
  } catch (error) {
    throw error instanceof BadReport
      ? validation(`Invalid availability report: ${error.message}`)
      : error;
  }
}

/** What it says of the service becomes the sum of those tables. */
function withTables(batch: Batch, tables: ReadonlySet<string>): Batch {
  const rows = batch.rows.filter(({ table }) => tables.has(table));
  const sum: Row = { table: wholeService, ...noCounts() };
  for (const row of rows) addTo(sum, row);
  return { ...batch, rows: rows.length === 0 ? [] : [sum, ...rows] };
}
