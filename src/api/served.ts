/**
 * Reports availability to the control plane: the outcomes of the endpoint's own requests, and the
 * reports that its clients send.
 *
 * Invariants:
 * - Reporting never delays a response.
 * - Only the names of existing tables are counted.
 * - A client cannot report on a table that its key may not read.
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
/** The limit for all clients of one endpoint together. Rejected clients retry later. */
export const reportsPerSecondMax = 100;

export interface ServedOptions {
  readonly tables: Pick<Tables, 'isKnown' | 'all'>;
  readonly clock: Clock;
  /** Absent if no other regions are configured. */
  readonly regionTroubles?: (() => readonly RegionTrouble[]) | undefined;
  /** Sends a report to the control plane. */
  readonly send: (report: SentReport) => Promise<void>;
}

/** Client errors and throttling have a status below 500, and do not count as failures. */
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

  /**
   * Reports problems with other regions even if there are no requests to count. A lost report is
   * replaced by the next.
   */
  #reportRegions(): void {
    const regions = this.#o.regionTroubles?.() ?? [];
    if (regions.length === 0) return;
    const { name: reporter } = this.#reporter;
    this.#o.send({ by: 'endpoint', reporter, batches: [], regions }).catch(() => undefined);
  }

  /** Counts a request when its response is ready. */
  watch(operation: string, request: Json, answered: Promise<Json>): void {
    const subject = subjectOf(operation, request);
    if (subject === undefined) return;
    answered.then(
      (answer) => this.#count(subject, hasFailedPart(answer)),
      (thrown: unknown) => isDenied(thrown) || this.#count(subject, isFailure(thrown)),
    );
  }

  /**
   * Counts a request that was rejected before it reached its operation. Only failures count, so
   * that unauthenticated clients cannot inflate availability.
   */
  turnedAway(operation: string, thrown: unknown): void {
    const subject = subjectOf(operation, {});
    if (subject !== undefined && isFailure(thrown)) this.#count(subject, true);
  }

  #count({ kind, tables }: Subject, hasFailed: boolean): void {
    const known = tables.filter((name) => this.#o.tables.isKnown(name));
    this.#reporter.count({ kind, tables: known }, hasFailed);
  }

  /**
   * Forwards a client's report to the control plane. `rights` are the permissions of its key, or
   * undefined if it is unrestricted. Throws `ApiError`.
   */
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
    // Filtering would discard the whole report. Fail instead, so that the client keeps it and sends
    // it again.
    if (listed === undefined && !names.some((name) => tables.isKnown(name))) throw unavailable();
    const all = new Set(listed?.map(({ name }) => name));
    return new Set(names.filter((name) => all.has(name) || tables.isKnown(name)));
  }

  /**
   * Lists the tables, or returns undefined on an error or timeout. Reports matter most when the
   * region is unresponsive.
   */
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

/** Keeps only the rows of `tables`, and recomputes the row for the whole service as their sum. */
function withTables(batch: Batch, tables: ReadonlySet<string>): Batch {
  const rows = batch.rows.filter(({ table }) => tables.has(table));
  const sum: Row = { table: wholeService, ...noCounts() };
  for (const row of rows) addTo(sum, row);
  return { ...batch, rows: rows.length === 0 ? [] : [sum, ...rows] };
}
