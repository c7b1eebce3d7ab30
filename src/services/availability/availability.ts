/**
 * How available a region is, from all that is reported to its control plane, and the alarms that follow. What
 * must hold: a batch counts once, for the time in which it was counted; memory is bounded whoever reports what.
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

/** A day. */
export const serviceWindows = 288;
/** Two hours. */
export const tableWindows = 24;
/** Further ones count for the service alone, until one has not been asked for as long as its windows go back. */
export const tablesMax = 2_500;
/** Whoever was heard longest ago is forgotten: a batch that he sends again then counts twice. */
const reportersMax = 20_000;
const lookMs = 5_000;

export interface Figures {
  /** Of the five minutes that end now. */
  readonly lately: Counts;
  /** The mean of the windows that are kept, since the control plane began. */
  readonly mean: Readonly<Record<Kind, number>>;
  /** The oldest first, null where nothing was asked; only for who asks for them. */
  readonly windows?: readonly (Counts | null)[];
}

/** As the endpoints count it, and as clients do, if any report. */
export interface Seen {
  readonly served?: Figures | undefined;
  readonly clients?: Figures | undefined;
}

export interface CanaryStatus extends Figures {
  readonly zone: string;
  /** Since its last report, or since the control plane began. */
  readonly silentMs: number;
  readonly isHeard: boolean;
  /** Of its last failure. */
  readonly why: string;
}

export interface AvailabilityStatus {
  /** Of the wall clock. */
  readonly nowMs: number;
  readonly service: Seen;
  /** The least available first. */
  readonly tables: readonly (Seen & { readonly table: string })[];
  readonly canaries: readonly CanaryStatus[];
  readonly alarms: readonly Alarm[];
  /** The last that have ended, the newest first. */
  readonly ended: readonly Alarm[];
}

export interface AvailabilityOptions {
  readonly clock: Clock;
  /** Of the wall clock. */
  readonly nowMs: () => number;
  /** All that the region has. */
  readonly zones: readonly string[];
  /** The zones that must have a canary. Any other one is missed once it was heard, unless it was asked to end. */
  readonly canaries: readonly string[];
  /** Told of each alarm that is raised, and of each that ends. */
  readonly changed: (alarm: Alarm) => void;
}

interface Canary {
  readonly series: Series;
  heardMs: number;
  isHeard: boolean;
  why: string;
}

/** The least of its figures for the last five minutes. */
export const worstOf = ({ served, clients }: Seen): number =>
  Math.min(...[served, clients].map((each) => (each ? availabilityOf(together(each.lately)) : 1)));

export class Availability {
  readonly #o: AvailabilityOptions;
  readonly #beganMs: number;
  /** Both by the names of tables, and `wholeService`. */
  readonly #served = new Map<string, Series>();
  readonly #clients = new Map<string, Series>();
  readonly #canaries = new Map<string, Canary>();
  /** The number of the last batch of each. */
  readonly #reporters = new Map<string, number>();
  /** Reported since the last look. Endpoints repeat these while they last, well within `calmMs`. */
  readonly #regions = new Map<string, RegionTrouble>();
  readonly #alarms: Alarms;
  readonly #timer: Timer;

  constructor(o: AvailabilityOptions) {
    this.#o = o;
    this.#beganMs = o.nowMs();
    this.#alarms = new Alarms(o.changed);
    for (const zone of o.canaries) this.#canaryOf(zone);
    this.#timer = o.clock.every(lookMs, () => this.#look());
  }

  /** Throws `BadReport`. */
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
    canary.heardMs = clock.nowMs();
    canary.isHeard = true;
    canary.why = report.why;
    for (const { ageMs, rows } of this.#newIn(report))
      for (const row of rows) canary.series.add(row, this.#o.nowMs() - ageMs);
    if (report.isLast && !canaries.includes(report.zone)) this.#canaries.delete(report.zone);
  }

  #canaryOf(zone: string): Canary {
    const canary = this.#canaries.get(zone) ?? {
      series: new Series(serviceWindows),
      heardMs: this.#o.clock.nowMs(),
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
    // A client speaks for its own tables, never for the service.
    for (const [table, series] of this.#clients)
      if (table !== wholeService) yield* failing('clients', table, series.lately(nowMs));
    for (const [zone, { series, heardMs }] of this.#canaries) {
      yield* failing('canary', zone, series.lately(nowMs));
      if (this.#o.clock.nowMs() - heardMs > silentMs) yield silent(zone);
    }
    for (const trouble of this.#regions.values()) yield regionFailing(trouble);
  }

  status({ withWindows = false } = {}): AvailabilityStatus {
    this.#look();
    const nowMs = this.#o.nowMs();
    const figures = (series: Series): Figures =>
      figuresOf(series, { nowMs, beganMs: this.#beganMs, withWindows });
    const seen = (table: string): Seen => {
      const [served, clients] = [this.#served.get(table), this.#clients.get(table)];
      return { served: served && figures(served), clients: clients && figures(clients) };
    };
    const names = new Set([...this.#served.keys(), ...this.#clients.keys()]);
    names.delete(wholeService);
    const tables = [...names].sort().map((table) => ({ table, ...seen(table) }));
    const canaries = [...this.#canaries].map(([zone, { series, heardMs, isHeard, why }]) => {
      return { zone, silentMs: this.#o.clock.nowMs() - heardMs, isHeard, why, ...figures(series) };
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
  o: { readonly nowMs: number; readonly beganMs: number; readonly withWindows: boolean },
): Figures {
  const windows = series.windows(o.nowMs);
  const watched = Math.floor(o.nowMs / windowMs) - Math.floor(o.beganMs / windowMs) + 1;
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
