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
import type { Clock, Timer } from '../../world/clock.ts';
import { Alarms, failing, regionFailing, silent, silentMs } from './alarms.ts';
import type { Alarm, Finding } from './alarms.ts';
import { availabilityOf, together, wholeService } from './counts.ts';
import type { Counts, Kind } from './counts.ts';
import { BadReport, readSentReport } from './readReport.ts';
import { regionsMax } from './report.ts';
import type { Batch, CanaryReport, RegionTrouble, SentReport } from './report.ts';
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
const lookMs = 5_000;

export interface Figures {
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
export interface Seen {
  readonly served?: Figures | undefined;
  readonly clients?: Figures | undefined;
}

export interface CanaryStatus extends Figures {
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
  readonly service: Seen;
  /** Sorted with the least available table first. */
  readonly tables: readonly (Seen & { readonly table: string })[];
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
  readonly changed: (alarm: Alarm) => void;
}

interface Canary {
  readonly series: Series;
  lastReportMs: number;
  isHeard: boolean;
  why: string;
}

/** The lower of the endpoints' and the clients' availability in the last five minutes. */
export const worstOf = ({ served, clients }: Seen): number =>
  Math.min(...[served, clients].map((each) => (each ? availabilityOf(together(each.lately)) : 1)));

export class Availability {
  readonly #o: AvailabilityOptions;
  readonly #startedMs: number;
  /** Both maps are keyed by table name or `wholeService`. */
  readonly #served = new Map<string, Series>();
  readonly #clients = new Map<string, Series>();
  readonly #canaries = new Map<string, Canary>();
  /** The number of each reporter's last batch. */
  readonly #reporters = new Map<string, number>();
  /**
   * Problems reported since the last evaluation. Endpoints repeat them while they last, well within
   * the time after which an alarm clears.
   */
  readonly #regions = new Map<string, RegionTrouble>();
  readonly #alarms: Alarms;
  readonly #timer: Timer;

  constructor(o: AvailabilityOptions) {
    this.#o = o;
    this.#startedMs = o.nowMs();
    this.#alarms = new Alarms(o.changed);
    for (const zone of o.canaries) this.#canaryOf(zone);
    this.#timer = o.clock.every(lookMs, () => this.#look());
  }

  /** Validates and counts a report. Throws `BadReport`. */
  take(json: unknown): void {
    const report = readSentReport(json);
    if (report.by === 'canary') return this.#takeOfCanary(report);
    for (const trouble of (report.by === 'endpoint' && report.regions) || [])
      if (this.#regions.size < regionsMax) this.#regions.set(trouble.region, trouble);
    const all = report.by === 'endpoint' ? this.#served : this.#clients;
    const nowMs = this.#o.nowMs();
    for (const { ageMs, rows } of this.#newIn(report))
      for (const row of rows) seriesIn(all, row.table)?.add(row, nowMs - ageMs);
  }

  #takeOfCanary(report: CanaryReport): void {
    const { zones, canaries, clock } = this.#o;
    if (!zones.includes(report.zone)) throw new BadReport(`the zones are ${zones.join(', ')}`);
    const canary = this.#canaryOf(report.zone);
    canary.lastReportMs = clock.nowMs();
    canary.isHeard = true;
    canary.why = report.why;
    for (const { ageMs, rows } of this.#newIn(report))
      for (const row of rows) canary.series.add(row, this.#o.nowMs() - ageMs);
    if (report.isLast && !canaries.includes(report.zone)) this.#canaries.delete(report.zone);
  }

  #canaryOf(zone: string): Canary {
    const canary = this.#canaries.get(zone) ?? {
      series: new Series(serviceWindows),
      lastReportMs: this.#o.clock.nowMs(),
      isHeard: false,
      why: '',
    };
    this.#canaries.set(zone, canary);
    return canary;
  }

  #newIn({ by, reporter, batches }: SentReport): readonly Batch[] {
    const key = `${by} ${reporter}`;
    const last = this.#reporters.get(key) ?? -1;
    this.#reporters.delete(key);
    this.#reporters.set(key, Math.max(last, ...batches.map(({ number }) => number)));
    if (this.#reporters.size > reportersMax)
      this.#reporters.delete(this.#reporters.keys().next().value!);
    const byNumber = new Map(batches.map((batch) => [batch.number, batch]));
    return [...byNumber.values()].filter(({ number }) => number > last);
  }

  #look(): void {
    const nowMs = this.#o.nowMs();
    for (const { series } of this.#canaries.values()) series.forget(nowMs);
    for (const all of [this.#served, this.#clients]) {
      for (const [table, series] of all) {
        series.forget(nowMs);
        if (series.isEmpty) all.delete(table);
      }
    }
    this.#alarms.look([...this.#findings(nowMs)], nowMs);
    this.#regions.clear();
  }

  *#findings(nowMs: number): Iterable<Finding> {
    for (const [table, series] of this.#served)
      yield* failing(table === wholeService ? 'service' : 'table', table, series.lately(nowMs));
    // A client's report can raise alarms for its own tables, but never for the service.
    for (const [table, series] of this.#clients)
      if (table !== wholeService) yield* failing('clients', table, series.lately(nowMs));
    for (const [zone, { series, lastReportMs }] of this.#canaries) {
      yield* failing('canary', zone, series.lately(nowMs));
      if (this.#o.clock.nowMs() - lastReportMs > silentMs) yield silent(zone);
    }
    for (const trouble of this.#regions.values()) yield regionFailing(trouble);
  }

  status({ withWindows = false } = {}): AvailabilityStatus {
    this.#look();
    const nowMs = this.#o.nowMs();
    const figures = (series: Series): Figures =>
      figuresOf(series, { nowMs, startedMs: this.#startedMs, withWindows });
    const seen = (table: string): Seen => {
      const [served, clients] = [this.#served.get(table), this.#clients.get(table)];
      return { served: served && figures(served), clients: clients && figures(clients) };
    };
    const names = new Set([...this.#served.keys(), ...this.#clients.keys()]);
    names.delete(wholeService);
    const tables = [...names].sort().map((table) => ({ table, ...seen(table) }));
    const canaries = [...this.#canaries].map(([zone, { series, lastReportMs, isHeard, why }]) => {
      return { zone, silentMs: this.#o.clock.nowMs() - lastReportMs, isHeard, why, ...figures(series) };
    });
    return {
      nowMs,
      service: seen(wholeService),
      tables: tables.sort((a, b) => worstOf(a) - worstOf(b)),
      canaries: canaries.sort((a, b) => (a.zone < b.zone ? -1 : 1)),
      alarms: this.#alarms.standing,
      ended: this.#alarms.ended,
    };
  }

  close(): void {
    this.#timer.cancel();
  }
}

function seriesIn(all: Map<string, Series>, table: string): Series | undefined {
  if (table === wholeService && !all.has(table)) all.set(table, new Series(serviceWindows));
  if (!all.has(table) && all.size <= tablesMax) all.set(table, new Series(tableWindows));
  return all.get(table);
}

function figuresOf(
  series: Series,
  o: { readonly nowMs: number; readonly startedMs: number; readonly withWindows: boolean },
): Figures {
  const windows = series.windows(o.nowMs);
  const watched = Math.floor(o.nowMs / windowMs) - Math.floor(o.startedMs / windowMs) + 1;
  const known = windows.filter((counts, i) => counts !== null || i >= windows.length - watched);
  const meanOf = (kind: Kind): number => {
    const lost = known.map((counts) => (counts === null ? 0 : 1 - availabilityOf(counts[kind])));
    return 1 - lost.reduce((sum, each) => sum + each, 0) / Math.max(1, known.length);
  };
  return {
    lately: series.lately(o.nowMs),
    mean: { read: meanOf('read'), write: meanOf('write') },
    ...(o.withWindows && { windows }),
  };
}
