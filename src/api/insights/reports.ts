/**
 * Publishes and merges Contributor Insights reports. Each endpoint stores its counts as one item in
 * the region, where reading them requires the region's own credentials. Item keys are user data, so
 * they appear on no status page.
 *
 * Invariants:
 * - An endpoint that has counted nothing writes nothing.
 * - The report of a stopped endpoint is ignored after one minute.
 */
import { encodeMultiWrite } from '../../item/change.ts';
import { textBytes } from '../../item/size.ts';
import { partitionPrefix, tableIdLength } from '../../services/requests/keyLayout.ts';
import type { ItemClient } from '../../services/requests/itemClient.ts';
import { sleep } from '../../platform/clock.ts';
import type { Context } from '../context.ts';
import { contributorsMax, rules, windowMs } from './contributors.ts';
import type { Ranking } from './contributors.ts';
import { topContributors } from './topKeys.ts';

const reportIntervalMs = 2_000;
/** A report must fit in one item. */
const reportBytesMax = 256 << 10;
const reportsPerPage = 100;

/** Uses a reserved ID that no table can have. */
const prefix = partitionPrefix('insights'.padEnd(tableIdLength, '-'), '');

interface Report {
  /** The key of the item that stores this report. */
  readonly key: string;
  readonly atMs: number;
  readonly rankings: readonly Ranking[];
}

type Items = Pick<ItemClient, 'range' | 'change'>;

async function readReports(items: Items): Promise<readonly Report[]> {
  const found: Report[] = [];
  const range = { until: `${prefix}\u007f`, isEventual: false, itemsMax: reportsPerPage };
  for (let isCut = true; isCut;) {
    const page = await items.range({ ...range, from: `${found.at(-1)?.key ?? prefix}\u0000` });
    found.push(...page.items.map((text) => JSON.parse(text) as Report));
    isCut = page.isCut;
  }
  return found;
}

const isStale = ({ atMs }: Report, nowMs: number): boolean => Math.abs(nowMs - atMs) > windowMs;

/**
 * Shrinks the rankings to the size limit, first by listing fewer keys and then by dropping
 * rankings.
 */
function truncateToFit(rankings: readonly Ranking[]): readonly Ranking[] {
  for (let max = contributorsMax; max > 0; max = Math.floor(max / 2)) {
    const truncated = rankings.map((each) => ({ ...each, top: each.top.slice(0, max) }));
    if (textBytes(JSON.stringify(truncated)) <= reportBytesMax) return truncated;
  }
  return truncateToFit(rankings.slice(0, rankings.length / 2));
}

/**
 * Publishes Contributor Insights counts. It catches its own failures, because a restart would
 * publish the same counts under a second key.
 */
export async function runInsightsReporting(context: Context, signal: AbortSignal): Promise<void> {
  const { items, contributors, clock, nowMs } = context;
  let key: string | undefined;
  /** Also true after a failed write, which may have been applied. */
  let mayBeStored = false;
  const publish = async (): Promise<void> => {
    const rankings = truncateToFit(contributors.rankings());
    if (rankings.length === 0 && !mayBeStored) return;
    key ??= prefix + context.newId();
    const others = mayBeStored ? [] : await readReports(items);
    const stale = others.filter((each) => each.key !== key && isStale(each, nowMs()));
    const deletions = stale.map((each) => ({ key: each.key, value: null }));
    const ownReport: Report = { key, atMs: nowMs(), rankings };
    const value = rankings.length > 0 ? JSON.stringify(ownReport) : null;
    mayBeStored = true;
    await items.change(key, encodeMultiWrite({ value, also: deletions }));
    mayBeStored = value !== null;
  };
  for (; !signal.aborted; await sleep(clock, reportIntervalMs, signal))
    await publish().catch(context.reportError);
}

/** Merges the reports of all endpoints, by table, index and rule. */
export async function readRankings(items: Items, nowMs: number): Promise<readonly Ranking[]> {
  const reports = (await readReports(items)).filter((each) => !isStale(each, nowMs));
  const sums = new Map<string, Ranking>();
  for (const ranking of reports.flatMap(({ rankings }) => rankings)) {
    const name = `${ranking.table} ${ranking.index ?? ''} ${rules.indexOf(ranking.rule)}`;
    sums.set(name, { ...ranking, top: [...(sums.get(name)?.top ?? []), ...ranking.top] });
  }
  return [...sums]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([, each]) => ({ ...each, top: topContributors(each.top, contributorsMax) }));
}
