/**
 * Computes a region's availability from the reports that its control plane receives, and raises
 * alarms.
 *
 * Invariants:
 * - A batch is counted once, at the time when its requests were made.
 * - Memory is bounded, whatever is reported.
 *
 * Reports are numbered and dated to tolerate duplicates and delay. They are aggregated in memory,
 * because a table would share the outage.
 */
import type { Clock, Timer } from '../../platform/clock.ts';
import {
  Alarms,
  findLowAvailability,
  regionFinding,
  silentCanaryFinding,
  canarySilenceMaxMs,
} from './alarms.ts';
import type { Alarm, Finding } from './alarms.ts';
import { availabilityOf, sumKinds, wholeService } from './counts.ts';
import type { Counts, Kind } from './counts.ts';
import { BadReport, readSentReport } from './readReport.ts';
import { regionsMax } from './report.ts';
import type { Batch, CanaryReport, RegionProblem, SentReport } from './report.ts';
import { Series, windowMs } from './series.ts';

/** One day of five-minute windows. */
export const serviceWindows = 288;
/** Two hours of five-minute windows. */
export const tableWindows = 24;
/**
 * Further tables count only toward the service, until a tracked one has been idle for all its
 * windows.
 */
export const tablesMax = 2_500;
/**
 * The reporter that has been silent the longest is evicted. A batch that it resends then counts
 * twice.
 */
const reportersMax = 20_000;
const evaluationIntervalMs = 5_000;

export interface AvailabilityStats {
  /** The counts of the last five minutes. */
  readonly lately: Counts;
  /** The mean availability over the retained windows, since the control plane started. */
  readonly mean: Readonly<Record<Kind, number>>;
  /**
   * The counts per window, oldest first; null for a window without requests. Included only on
   * request.
   */
  readonly windows?: readonly (Counts | null)[];
}

/** Availability as the endpoints count it (`served`), and as clients do, if any of them report. */
export interface AvailabilityViews {
  readonly served?: AvailabilityStats | undefined;
  readonly clients?: AvailabilityStats | undefined;
}

export interface CanaryStatus extends AvailabilityStats {
  readonly zone: string;
  /** The time since the canary's last report, or since the control plane started. */
  readonly silentMs: number;
  /** Whether the canary has ever reported. */
  readonly isHeard: boolean;
  /** The reason for the canary's last failure. */
  readonly why: string;
}

export interface AvailabilityStatus {
  /** Wall-clock time. */
  readonly nowMs: number;
  readonly service: AvailabilityViews;
  /** Sorted with the least available table first. */
  readonly tables: readonly (AvailabilityViews & { readonly table: string })[];
  readonly canaries: readonly CanaryStatus[];
  readonly alarms: readonly Alarm[];
  /** Recently cleared alarms, newest first. */
  readonly ended: readonly Alarm[];
}

export interface AvailabilityOptions {
  readonly clock: Clock;
  /** Wall-clock time. */
  readonly nowMs: () => number;
  /** All zones of the region. */
  readonly zones: readonly string[];
  /**
   * The zones that must have a canary. A canary in any other zone is expected to keep reporting
   * once it has started, until it reports an orderly shutdown.
   */
  readonly canaries: readonly string[];
  /** Called whenever an alarm is raised or cleared. */
  readonly onAlarmChange: (alarm: Alarm) => void;
}

interface CanaryState {
  readonly series: Series;
  lastReportMs: number;
  isHeard: boolean;
  why: string;
}

/** The lower of the endpoints' and the clients' availability in the last five minutes. */
export const worstAvailability = ({ served, clients }: AvailabilityViews): number =>
  Math.min(...[served, clients].map((each) => (each ? availabilityOf(sumKinds(each.lately)) : 1)));

export class Availability {
  readonly #options: AvailabilityOptions;
  readonly #startedMs: number;
  /** Both maps are keyed by table name or `wholeService`. */
  readonly #served = new Map<string, Series>();
  readonly #clients = new Map<string, Series>();
  readonly #canaries = new Map<string, CanaryState>();
  /** The number of each reporter's last batch. */
  readonly #reporters = new Map<string, number>();
  /**
   * Problems reported since the last evaluation. Endpoints repeat them while they last, well within
   * the time after which an alarm clears.
   */
  readonly #regions = new Map<string, RegionProblem>();
  readonly #alarms: Alarms;
  readonly #timer: Timer;

  constructor(options: AvailabilityOptions) {
    this.#options = options;
    this.#startedMs = options.nowMs();
    this.#alarms = new Alarms(options.onAlarmChange);
    for (const zone of options.canaries) this.#canaryOf(zone);
    this.#timer = options.clock.every(evaluationIntervalMs, () => this.#evaluate());
  }

  /** Validates and counts a report. Throws `BadReport`. */
  addReport(json: unknown): void {
    const report = readSentReport(json);
    if (report.by === 'canary') return this.#addCanaryReport(report);
    for (const problem of (report.by === 'endpoint' && report.regions) || [])
      if (this.#regions.size < regionsMax) this.#regions.set(problem.region, problem);
    const all = report.by === 'endpoint' ? this.#served : this.#clients;
    const nowMs = this.#options.nowMs();
    for (const { ageMs, rows } of this.#unseenBatches(report))
      for (const row of rows) getOrCreateSeries(all, row.table)?.add(row, nowMs - ageMs);
  }

  #addCanaryReport(report: CanaryReport): void {
    const { zones, canaries, clock } = this.#options;
    if (!zones.includes(report.zone)) throw new BadReport(`the zones are ${zones.join(', ')}`);
    const canary = this.#canaryOf(report.zone);
    canary.lastReportMs = clock.nowMs();
    canary.isHeard = true;
    canary.why = report.why;
    for (const { ageMs, rows } of this.#unseenBatches(report))
      for (const row of rows) canary.series.add(row, this.#options.nowMs() - ageMs);
    if (report.isLast && !canaries.includes(report.zone)) this.#canaries.delete(report.zone);
  }

  #canaryOf(zone: string): CanaryState {
    const canary = this.#canaries.get(zone) ?? {
      series: new Series(serviceWindows),
      lastReportMs: this.#options.clock.nowMs(),
      isHeard: false,
      why: '',
    };
    this.#canaries.set(zone, canary);
    return canary;
  }

  #unseenBatches({ by, reporter, batches }: SentReport): readonly Batch[] {
    const key = `${by} ${reporter}`;
    const last = this.#reporters.get(key) ?? -1;
    this.#reporters.delete(key);
    this.#reporters.set(key, Math.max(last, ...batches.map(({ number }) => number)));
    if (this.#reporters.size > reportersMax)
      this.#reporters.delete(this.#reporters.keys().next().value!);
    const byNumber = new Map(batches.map((batch) => [batch.number, batch]));
    return [...byNumber.values()].filter(({ number }) => number > last);
  }

  #evaluate(): void {
    const nowMs = this.#options.nowMs();
    for (const { series } of this.#canaries.values()) series.evict(nowMs);
    for (const all of [this.#served, this.#clients]) {
      for (const [table, series] of all) {
        series.evict(nowMs);
        if (series.isEmpty) all.delete(table);
      }
    }
    this.#alarms.evaluate([...this.#findings(nowMs)], nowMs);
    this.#regions.clear();
  }

  *#findings(nowMs: number): Iterable<Finding> {
    for (const [table, series] of this.#served)
      yield* findLowAvailability(
        table === wholeService ? 'service' : 'table',
        table,
        series.recentCounts(nowMs),
      );
    // A client's report can raise alarms for its own tables, but never for the service.
    for (const [table, series] of this.#clients)
      if (table !== wholeService)
        yield* findLowAvailability('clients', table, series.recentCounts(nowMs));
    for (const [zone, { series, lastReportMs }] of this.#canaries) {
      yield* findLowAvailability('canary', zone, series.recentCounts(nowMs));
      if (this.#options.clock.nowMs() - lastReportMs > canarySilenceMaxMs)
        yield silentCanaryFinding(zone);
    }
    for (const problem of this.#regions.values()) yield regionFinding(problem);
  }

  status({ withWindows = false } = {}): AvailabilityStatus {
    this.#evaluate();
    const nowMs = this.#options.nowMs();
    const statsOf = (series: Series): AvailabilityStats =>
      computeStats(series, { nowMs, startedMs: this.#startedMs, withWindows });
    const viewsOf = (table: string): AvailabilityViews => {
      const [served, clients] = [this.#served.get(table), this.#clients.get(table)];
      return { served: served && statsOf(served), clients: clients && statsOf(clients) };
    };
    const names = new Set([...this.#served.keys(), ...this.#clients.keys()]);
    names.delete(wholeService);
    const tables = [...names].sort().map((table) => ({ table, ...viewsOf(table) }));
    const canaries = [...this.#canaries].map(([zone, { series, lastReportMs, isHeard, why }]) => {
      return {
        zone,
        silentMs: this.#options.clock.nowMs() - lastReportMs,
        isHeard,
        why,
        ...statsOf(series),
      };
    });
    return {
      nowMs,
      service: viewsOf(wholeService),
      tables: tables.sort((a, b) => worstAvailability(a) - worstAvailability(b)),
      canaries: canaries.sort((a, b) => (a.zone < b.zone ? -1 : 1)),
      alarms: this.#alarms.active,
      ended: this.#alarms.cleared,
    };
  }

  close(): void {
    this.#timer.cancel();
  }
}

function getOrCreateSeries(all: Map<string, Series>, table: string): Series | undefined {
  if (table === wholeService && !all.has(table)) all.set(table, new Series(serviceWindows));
  if (!all.has(table) && all.size <= tablesMax) all.set(table, new Series(tableWindows));
  return all.get(table);
}

function computeStats(
  series: Series,
  options: { readonly nowMs: number; readonly startedMs: number; readonly withWindows: boolean },
): AvailabilityStats {
  const windows = series.windows(options.nowMs);
  const windowsSinceStart =
    Math.floor(options.nowMs / windowMs) - Math.floor(options.startedMs / windowMs) + 1;
  const known = windows.filter(
    (counts, i) => counts !== null || i >= windows.length - windowsSinceStart,
  );
  const meanOf = (kind: Kind): number => {
    const failureRates = known.map((counts) =>
      counts === null ? 0 : 1 - availabilityOf(counts[kind]),
    );
    return 1 - failureRates.reduce((sum, each) => sum + each, 0) / Math.max(1, known.length);
  };
  return {
    lately: series.recentCounts(options.nowMs),
    mean: { read: meanOf('read'), write: meanOf('write') },
    ...(options.withWindows && { windows }),
  };
}
