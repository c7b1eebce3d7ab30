/** Words what `verify` found about its baseline, for every reporter. */
import { counted, formatInteger } from '../../base/text/quantities.ts';
import type { BaselineEntry } from '../../base/verdict/baseline.ts';
import type { TierSelection } from '../../base/limits/tiers.ts';
import type { BaselineReport } from '../../results/schemas/baselineReport.ts';

interface BaselineRun {
  readonly baseline?: BaselineReport | undefined;
  readonly strict?: boolean | undefined;
  readonly tier?: TierSelection | undefined;
}

/** Advice about the baseline names the run's tier, because another tier has other gaps. */
export const verifyCommand = (tier: TierSelection = 'fast'): string =>
  tier === 'fast' ? 'bisim verify' : `bisim verify --tier ${tier}`;

const entries = (count: number): string =>
  `${formatInteger(count)} ${count === 1 ? 'entry' : 'entries'}`;

function entryText({ id, subject, name, content, text }: BaselineEntry): string {
  const item = content === undefined ? undefined : (text ?? content);
  return `  [${id}] ${[subject, name, item].filter((part) => part !== undefined).join(': ')}`;
}

function updateLines({ update, stale }: BaselineReport): string[] {
  if (update === undefined) return [];
  if (update.isRefused)
    return [
      'It was not written, because a baseline cannot cover a run that failed or did not finish.',
    ];
  const added = `This run added ${entries(update.added)}`;
  if (stale !== undefined) return [`${added}, and removed ${update.removed}.`];
  return [
    `${added}, and removed none, because it left out checks.`,
    'A full update needs --tier long, no --only or --shard, and no skipped check or unmeasured code.',
  ];
}

export function baselineLines(
  { baseline, strict, tier }: BaselineRun,
  staleMax = Infinity,
): string[] {
  if (baseline === undefined) return [];
  const { file, carried, stale = [] } = baseline;
  const lines = [
    `The baseline ${file} (${entries(baseline.entries)}) accepts ${counted(carried, 'gap')} of this run as already known.`,
    ...updateLines(baseline),
  ];
  if (!strict) lines.push('New gaps do not fail this project until its config sets `gaps.strict`.');
  if (stale.length === 0) return lines;
  return [
    ...lines,
    `${entries(stale.length)} no longer ${stale.length === 1 ? 'occurs' : 'occur'}. Run ${verifyCommand(tier)} --prune-baseline to remove what is stale:`,
    ...stale.slice(0, staleMax).map(entryText),
    ...(stale.length > staleMax ? ['  and more (see --verbose)'] : []),
  ];
}
