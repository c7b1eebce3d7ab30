/**
 * Compares a run of `verify` with its baseline, and writes or prunes that on request.
 *
 * Invariants:
 * - A run with a violation, an error, an interruption or a fatal gap changes nothing.
 * - Only a run of every check calls an entry stale. A run of a smaller tier removes only the entries
 *   whose code has changed, and one with `--only` or `--shard` removes none.
 * - An edit of unchecked code is a gap until the baseline is written or pruned.
 * - Pruning never adds a gap.
 */
import { basename } from 'node:path';
import { verifyCommand } from '../../base/limits/tiers.ts';
import {
  compareEntries,
  entriesOf,
  gapCountOf,
  keyOfEntry,
  mergeEntries,
  type Baseline,
  type BaselineEntry,
  type BaselineUpdate,
} from '../../base/verdict/baseline.ts';
import { isOpen } from '../../base/verdict/conclude.ts';
import type { Gap } from '../../base/verdict/findings.ts';
import type { GapId } from '../../base/verdict/gapKinds.ts';
import { writeBaseline } from '../../project/config/baselineFile.ts';
import type { BaselineReport } from '../../results/schemas/baselineReport.ts';
import type { VerifyRun } from '../../results/verify/verifyRun.ts';
import { changedCodeGaps, fatesOf, type Fates } from './baselineEdits.ts';
import {
  isMeasurable,
  noLongerCalled,
  recordFunctions,
  uncalledGaps,
} from './baselineFunctions.ts';
import { summarize, type SummaryInput } from './summary.ts';

/** A new gap of these kinds means that the run did not look for some branches or survivors. */
const blindSpots: readonly GapId[] = ['unmeasured-code', 'shadowed-source', 'unsampled-code'];

/** A run that has no failure, beside the baseline that it started with. */
interface Comparison {
  readonly input: SummaryInput;
  readonly report: VerifyRun;
  readonly before: Baseline;
  readonly fates: Fates;
  /** Whether it had neither `--only` nor `--shard`. */
  readonly isUnfiltered: boolean;
  /** Whether it ran and measured every check of its tier. */
  readonly coversTier: boolean;
  /** Whether it did so for every tier. */
  readonly isWhole: boolean;
}

export async function summarizeWithBaseline(
  path: string,
  update: BaselineUpdate | undefined,
  input: SummaryInput,
): Promise<VerifyRun> {
  const report = summarize(input);
  const existing = input.policy?.baseline;
  if (existing === undefined && update === undefined) return report;
  const before = existing ?? { gaps: [], samples: [] };
  const { verdict, gaps = [] } = report;
  if ((verdict !== 'ok' && verdict !== 'unknown') || gaps.some(({ isFatal }) => isFatal))
    return withBaseline(report, path, before, {
      update: update && { isRefused: true, added: 0, removed: 0 },
    });

  const comparison = await compare(input, report, before);
  const { added, stale } = compareEntries(before.gaps, entriesOf(gaps));
  if (update === undefined) {
    const baselineGaps = await editGaps(comparison);
    const judged = baselineGaps.length === 0 ? report : summarize({ ...input, baselineGaps });
    const explained = stale.map((entry) => withCause(entry, comparison.fates));
    return withBaseline(judged, path, before, {
      stale: comparison.isWhole ? explained : undefined,
    });
  }

  const removed = stale.filter((entry) => isRemovable(entry, comparison));
  const kept = stale.filter((entry) => !removed.includes(entry));
  const baseline = updated(comparison, update, kept);
  if (existing !== undefined || update === 'write') writeBaseline(path, baseline);
  const after = { ...input, policy: { ...input.policy, baseline } };
  // A filtered run has removed no entry, so its edits are still news.
  const baselineGaps = comparison.isUnfiltered ? [] : await editGaps(comparison);
  return withBaseline(summarize({ ...after, baselineGaps }), path, baseline, {
    stale: comparison.isWhole ? [] : undefined,
    update: {
      isRefused: false,
      added: update === 'write' ? gapCountOf(added) : 0,
      removed: gapCountOf(removed),
    },
  });
}

async function compare(
  input: SummaryInput,
  report: VerifyRun,
  before: Baseline,
): Promise<Comparison> {
  const isUnfiltered = input.complete && input.shard === undefined;
  const hasBlindSpot = report.gaps?.some((each) => isOpen(each) && blindSpots.includes(each.id));
  const coversTier = isUnfiltered && report.skipped.length === 0 && !hasBlindSpot;
  const isWhole = coversTier && input.omitted.length === 0;
  const fates = await fatesOf(before.gaps, report, input.project.root);
  return { input, report, before, fates, isUnfiltered, coversTier, isWhole };
}

/** Whether the run had every check that may have called a recorded function. */
function coversFunctions({ input: { tier }, before, coversTier, isWhole }: Comparison): boolean {
  const recorded = before.functions?.tier ?? tier;
  const includesRecorded = tier === recorded || (tier === 'fast' && recorded !== 'long');
  return isWhole || (coversTier && includesRecorded);
}

async function editGaps(comparison: Comparison): Promise<Gap[]> {
  const { input, report, before, fates, isWhole } = comparison;
  const project = { root: input.project.root, code: report.code };
  const next = `Review the edit, then run ${verifyCommand(input.tier)} --prune-baseline.`;
  const uncalled = fates.uncalled.filter(({ file }) => isWhole && isMeasurable(file, report.code));
  if (before.functions !== undefined && coversFunctions(comparison))
    uncalled.push(...(await noLongerCalled(before.functions, project)));
  const rewriteNext = `${next} If the new code is unchecked too, use --baseline instead.`;
  return [
    ...changedCodeGaps(fates.changed, rewriteNext),
    ...uncalledGaps(uncalled, project.root, next),
  ];
}

const includesEntry = (entries: readonly BaselineEntry[], entry: BaselineEntry): boolean =>
  entries.some((each) => keyOfEntry(each) === keyOfEntry(entry));

const isRemovable = (entry: BaselineEntry, { isWhole, isUnfiltered, fates }: Comparison): boolean =>
  isWhole || (isUnfiltered && includesEntry(fates.changed, entry));

function withCause(entry: BaselineEntry, fates: Fates): NonNullable<BaselineReport['stale']>[0] {
  const cause = (['changed', 'checked'] as const).find((each) => includesEntry(fates[each], entry));
  return cause === undefined ? entry : { ...entry, cause };
}

/** `kept` are the entries that stay although they did not occur. */
function updated(
  comparison: Comparison,
  update: BaselineUpdate,
  kept: readonly BaselineEntry[],
): Baseline {
  const { input, report, before, isUnfiltered } = comparison;
  const { known, added } = compareEntries(before.gaps, entriesOf(report.gaps ?? []));
  // A text may have a line number, which would change the file after every edit above it.
  const texts = new Map(before.gaps.map((entry) => [keyOfEntry(entry), entry.text]));
  const refreshed = known.map((entry) => ({
    ...entry,
    text: texts.get(keyOfEntry(entry)) ?? entry.text,
  }));
  const listed = isUnfiltered ? [...refreshed, ...kept] : before.gaps;
  return {
    gaps: mergeEntries(update === 'write' ? [...listed, ...added] : listed),
    samples: updatedSamples(comparison, update),
    functions: coversFunctions(comparison)
      ? recordFunctions(report.code, input.tier)
      : before.functions,
  };
}

function updatedSamples(
  { input, before, isWhole }: Comparison,
  update: BaselineUpdate,
): Baseline['samples'] {
  const current = input.results.flatMap(({ baselineSample }) => baselineSample ?? []);
  if (update === 'prune')
    return before.samples.map((sample) => {
      const { survivors } = current.find(({ binding }) => binding === sample.binding) ?? sample;
      return { ...sample, survivors };
    });
  const all = [...(isWhole ? [] : before.samples), ...current];
  return [...new Map(all.map((sample) => [sample.binding, sample])).values()];
}

function withBaseline(
  report: VerifyRun,
  path: string,
  baseline: Baseline,
  fields: Pick<BaselineReport, 'stale' | 'update'>,
): VerifyRun {
  const { gaps = [] } = report;
  const carried = gaps.filter(({ isCarried }) => isCarried).length;
  const known = [...compareEntries(baseline.gaps, entriesOf(gaps)).known];
  const entries = baseline.gaps.length;
  return { ...report, baseline: { file: basename(path), entries, carried, known, ...fields } };
}
