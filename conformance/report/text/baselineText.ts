/** Words what `verify` found about its baseline, for every reporter. */
import { counted, formatInteger } from '../../base/text/quantities.ts';
import type { BaselineEntry } from '../../base/verdict/baseline.ts';
import type { BaselineReport } from '../../results/schemas/baselineReport.ts';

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
  const removed = stale === undefined ? 'none, because it left out checks' : update.removed;
  return [`This run added ${entries(update.added)}, and removed ${removed}.`];
}

export function baselineLines(
  { baseline, strict }: { baseline?: BaselineReport | undefined; strict?: boolean | undefined },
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
    `${entries(stale.length)} no longer ${stale.length === 1 ? 'occurs' : 'occur'}. Run bisim verify --prune-baseline to remove what is stale:`,
    ...stale.slice(0, staleMax).map(entryText),
    ...(stale.length > staleMax ? ['  and more (see --verbose)'] : []),
  ];
}
