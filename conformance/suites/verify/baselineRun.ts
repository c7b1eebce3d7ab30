/**
 * Compares a run of `verify` with its baseline, and writes or prunes that on request.
 *
 * Invariants:
 * - A run with a violation, an error, an interruption or a fatal gap changes nothing.
 * - Only a run of every check removes an entry, or calls it stale.
 * - Pruning never adds.
 */
import { basename } from 'node:path';
import {
  entriesOf,
  mergeEntries,
  subtractEntries,
  type Baseline,
} from '../../base/verdict/baseline.ts';
import { isOpen } from '../../base/verdict/conclude.ts';
import type { GapId } from '../../base/verdict/gapKinds.ts';
import { writeBaseline } from '../../project/config/baselineFile.ts';
import type { BaselineReport } from '../../results/schemas/baselineReport.ts';
import { summarize, type SummaryInput } from './summary.ts';
import type { VerifyRun } from '../../results/verify/verifyRun.ts';

export type BaselineUpdate = 'write' | 'prune';

/** A new gap of these kinds means that the run did not look for some branches or survivors. */
const blindSpots: readonly GapId[] = ['unmeasured-code', 'shadowed-source', 'unsampled-code'];

export function summarizeWithBaseline(
  path: string,
  update: BaselineUpdate | undefined,
  input: SummaryInput,
): VerifyRun {
  const report = summarize(input);
  const existing = input.policy?.baseline;
  if (existing === undefined && update === undefined) return report;
  const entries = existing?.gaps.length ?? 0;
  const { verdict, gaps = [], skipped } = report;
  if ((verdict !== 'ok' && verdict !== 'unknown') || gaps.some(({ isFatal }) => isFatal))
    return withBaseline(report, path, {
      entries,
      update: update && { isRefused: true, added: 0, removed: 0 },
    });
  const isWhole =
    input.complete &&
    input.shard === undefined &&
    input.omitted.length + skipped.length === 0 &&
    !gaps.some((each) => isOpen(each) && blindSpots.includes(each.id));
  const before = existing ?? { gaps: [], samples: [] };
  const current = entriesOf(gaps);
  const stale = isWhole ? subtractEntries(before.gaps, current) : undefined;
  if (update === undefined) return withBaseline(report, path, { entries, stale });

  const added = update === 'write' ? subtractEntries(current, before.gaps) : [];
  const removed = stale ?? [];
  const baseline: Baseline = {
    gaps: mergeEntries([...subtractEntries(before.gaps, removed), ...added]),
    samples: update === 'write' ? samplesOf(input, isWhole ? [] : before.samples) : before.samples,
  };
  if (update === 'write' || removed.length > 0) writeBaseline(path, baseline);
  return withBaseline(summarize({ ...input, policy: { ...input.policy, baseline } }), path, {
    entries: baseline.gaps.length,
    stale: isWhole ? [] : undefined,
    update: { isRefused: false, added: added.length, removed: removed.length },
  });
}

function samplesOf({ results }: SummaryInput, kept: Baseline['samples']): Baseline['samples'] {
  const all = [...kept, ...results.flatMap(({ baselineSample }) => baselineSample ?? [])];
  return [...new Map(all.map((sample) => [sample.binding, sample])).values()];
}

function withBaseline(
  report: VerifyRun,
  path: string,
  fields: Pick<BaselineReport, 'entries' | 'stale' | 'update'>,
): VerifyRun {
  const carried = report.gaps?.filter(({ isCarried }) => isCarried).length ?? 0;
  return { ...report, baseline: { file: basename(path), carried, ...fields } };
}
