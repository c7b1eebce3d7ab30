/** Words what `verify` found about its baseline, for every reporter. */
import { verifyCommand, type TierSelection } from '../../base/limits/tiers.ts';
import { counted } from '../../base/text/quantities.ts';
import { gapCountOf, type BaselineEntry } from '../../base/verdict/baseline.ts';
import type { BaselineReport } from '../../results/schemas/baselineReport.ts';
import { entryQuotation } from '../../results/verify/entryQuotation.ts';

interface BaselineRun {
  readonly baseline?: BaselineReport | undefined;
  readonly strict?: boolean | undefined;
  readonly tier?: TierSelection | undefined;
}

function entryLines(entry: BaselineEntry): string[] {
  const { id, subject, name, content } = entry;
  const quotation = entryQuotation(entry);
  const item = content === undefined ? undefined : quotation;
  const diff = id === 'surviving-mutant' && quotation !== name ? quotation.split('\n') : [];
  return [
    `  [${id}] ${[subject, name, item].filter((part) => part !== undefined).join(': ')}`,
    ...diff.map((line) => `    ${line}`),
  ];
}

/** An entry of `unrun-code` without a content is a whole folder. */
const kindOf = ({ id, content }: BaselineEntry): string =>
  id === 'unrun-code' && content !== undefined ? 'branch' : id;

function kindText(kind: string, group: readonly BaselineEntry[]): string {
  const count = gapCountOf(group);
  if (kind === 'branch') return counted(count, 'branch', 'branches');
  if (kind === 'surviving-mutant') return counted(count, 'surviving mutant');
  if (kind === 'no-schedule-bound')
    return `${counted(count, 'unfinished search', 'unfinished searches')} for races`;
  return `${counted(count, 'gap')} [${kind}]`;
}

function knownLines({ file, carried, known }: BaselineReport): string[] {
  const groups = [...Map.groupBy(known ?? [], kindOf)].sort(([a], [b]) => (a < b ? -1 : 1));
  const parts = groups.map(([kind, group]) => kindText(kind, group));
  // A saved report may have only their number.
  if (known === undefined && carried > 0) parts.push(counted(carried, 'gap'));
  const last = parts.pop();
  if (last === undefined) return [];
  const list = parts.length === 0 ? last : `${parts.join(', ')} and ${last}`;
  return [`Known and unchecked (${file}): ${list}.`];
}

function updateLines({ file, update, stale }: BaselineReport): string[] {
  if (update === undefined) return [];
  if (update.isRefused)
    return [
      `${file} was not written, because a baseline covers no failure, and no gap that prevents a pass in every project.`,
    ];
  const change = `This run added ${counted(update.added, 'gap')} to ${file}, and removed ${update.removed}.`;
  if (stale !== undefined) return [change];
  return [
    `${change} It left out checks, so it kept the entries that those may need.`,
    'A full update needs --tier long, no --only, --except or --shard, and no skipped check or unmeasured code.',
  ];
}

/** The entries whose code has changed are left to their gap. */
function staleLines({ baseline, tier }: BaselineRun, staleMax: number): string[] {
  const byCause = Map.groupBy(baseline?.stale ?? [], ({ cause }) => cause);
  const section = (stale: readonly BaselineEntry[], one: string, many: string): string[] => {
    if (stale.length === 0) return [];
    const advice = `Run ${verifyCommand(tier)} --prune-baseline to remove ${gapCountOf(stale) === 1 ? 'it' : 'them'}:`;
    return [
      `${counted(gapCountOf(stale), one, many)}. ${advice}`,
      ...stale.slice(0, staleMax).flatMap(entryLines),
      ...(stale.length > staleMax ? ['  and more (see --verbose)'] : []),
    ];
  };
  const checked = byCause.get('checked') ?? [];
  const others = byCause.get(undefined) ?? [];
  return [
    ...section(checked, 'known gap is now checked', 'known gaps are now checked'),
    ...section(others, 'known gap no longer occurs', 'known gaps no longer occur'),
  ];
}

export function baselineLines(run: BaselineRun, staleMax = Infinity): string[] {
  const { baseline, strict } = run;
  if (baseline === undefined) return [];
  const lines = [...knownLines(baseline), ...updateLines(baseline)];
  if (!strict && lines.length > 0)
    lines.push('New gaps do not fail this project until its config sets `gaps.strict`.');
  return [...lines, ...staleLines(run, staleMax)];
}
