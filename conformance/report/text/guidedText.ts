/**
 * Formats the coverage of guided walks, which test code on sampled paths through a model too large
 * to enumerate. The text always states that the walks are not exhaustive.
 */
import { formatColumns } from './columns.ts';
import { formatInteger } from '../../base/text/quantities.ts';
import type { GuidedCoverage } from '../../results/schemas/guidedCoverage.ts';

const gapsShownMax = 10;

/** For example, "not exhaustive: 9,412 states visited, 27 of 28 actions taken". */
export function guidedSummary({ states, actions, guards, branches = [] }: GuidedCoverage): string {
  const takenCount = actions.filter((each) => each.taken > 0).length;
  const bothCount = guards.filter(({ wasTrue, wasFalse }) => wasTrue && wasFalse).length;
  const branchCount = branches.filter(({ taken }) => taken).length;
  return [
    `not exhaustive: ${formatInteger(states)} states visited, ${takenCount} of ${actions.length} actions taken`,
    ...(guards.length === 0
      ? []
      : [`${bothCount} of ${guards.length} guards seen both true and false`]),
    ...(branches.length === 0
      ? []
      : [`${branchCount} of ${branches.length} branches of the spec taken`]),
  ].join(', ');
}

export const actionRemark = (isIgnored = false, isUntaken = false): string =>
  isIgnored ? 'ignored: not implemented by the code' : isUntaken ? 'never taken' : '';

function gapLines(title: string, gaps: readonly string[][]): string[] {
  if (gaps.length === 0) return [];
  const moreCount = gaps.length - gapsShownMax;
  const more = moreCount > 0 ? [`  and ${moreCount} more; --json lists all`] : [];
  return [title, ...formatColumns(gaps.slice(0, gapsShownMax), {}), ...more, ''];
}

export function guidedLines(coverage: GuidedCoverage, verbose: boolean): string[] {
  const { actions, guards, branches = [], depth, checked, endedBy } = coverage;
  // Walks stop at the first failure, so gaps in their coverage would be meaningless.
  if (endedBy === 'failure') return [];
  if (!verbose) return [guidedSummary(coverage)];
  const rows = actions.map(({ action, taken, ignored }) => [
    action,
    formatInteger(taken),
    actionRemark(ignored, taken === 0),
  ]);
  const gaps = guards
    .filter(({ wasTrue, wasFalse }) => !(wasTrue && wasFalse))
    .map(({ file, line, column, wasTrue, wasFalse }) => [
      `${file}:${line}:${column}`,
      wasTrue ? 'never false' : wasFalse ? 'never true' : 'never evaluated',
    ]);
  const untakenBranches = branches
    .filter(({ taken }) => !taken)
    .map(({ file, line, column, kind }) => [`${file}:${line}:${column}`, kind]);
  return [
    'transitions checked, by action',
    ...formatColumns(rows, { rightAligned: [1] }),
    '',
    ...gapLines('guards not fully covered', gaps),
    ...gapLines('branches of the spec never taken', untakenBranches),
    `checked at every step: ${checked.join(', ') || 'no invariant; the cfg names none'}`,
    `${guidedSummary(coverage)}; longest path ${formatInteger(depth)} steps`,
  ];
}
