/** Formats the result of a scrub for the terminal. */
import type { Finding } from '../../storage/archive/archive.ts';
import type { ScrubReport } from './scrub.ts';
import type { CopyResult, GroupScrub } from './scrubGroup.ts';

const shownMax = 20;
const width = 10;
const row = (cells: readonly string[]): string =>
  `  ${cells.map((cell, i) => (i < cells.length - 1 ? cell.padEnd(width) : cell)).join('')}`.trimEnd();

const kinds: Readonly<Record<Finding['kind'], string>> = {
  hole: 'does not list',
  missing: 'has lost the segment of',
  damaged: 'has a damaged segment of',
  manifest: 'has a lost or wrong manifest of',
  snapshot: 'has a damaged snapshot of',
};

const findingText = ({ kind, first, last }: Finding): string =>
  `the archive ${kinds[kind]} slots ${first} to ${last}`;

const words: Readonly<Record<CopyResult['state'], string>> = {
  equal: 'equal',
  differs: 'DIFFERS',
  alike: 'equal to the other live replicas',
  unjudged: 'differs from another live replica',
  unread: 'not read',
};

function lines(scrubbed: GroupScrub): string[] {
  const { group, verdict, slot, rebuilt, mended = [] } = scrubbed;
  const size = rebuilt.items === undefined ? 'not rebuilt' : `${rebuilt.items} items`;
  const head = row([String(group), slot === undefined ? '-' : String(slot), verdict, size]);
  const told = verdict === 'equal' ? [] : toldOf(scrubbed);
  return [head, ...[...mended, ...told].map((line) => `    ${line}`)];
}

/** Returns the lines that explain why a group's verdict is not `equal`. */
export function toldOf({ copies, rebuilt: { why }, archive }: GroupScrub): string[] {
  const told = copies.map(({ node, replica, state, why: reason }) => {
    return `${node || 'no node'} ${replica}: ${words[state]}${reason === undefined ? '' : ` (${reason})`}`;
  });
  const read = copies.filter(({ state }) => state !== 'unread');
  const isCommon = read.length > 1 && read.every(({ state }) => state === 'differs');
  if (isCommon)
    told.push('all live replicas differ from the rebuilt copy, which suggests a bug they share');
  if (why !== undefined) told.push(`rebuilt from the archive: ${why}`);
  return [...told, ...archive.map(findingText)];
}

export function scrubText({ region, groups }: ScrubReport): string {
  const count = (verdict: GroupScrub['verdict']): number =>
    groups.filter((each) => each.verdict === verdict).length;
  const shown = [row(['group', 'slot', 'verdict', 'rebuilt'])];
  const order = [...groups].sort(
    (a, b) => Number(a.verdict === 'equal') - Number(b.verdict === 'equal'),
  );
  for (const line of order.slice(0, shownMax).flatMap(lines)) shown.push(line);
  if (order.length > shownMax) shown.push(`  … and ${order.length - shownMax} more groups`);
  const sums =
    `${count('equal')} groups equal, ${count('differs')} differ, ` +
    `${count('partial')} not fully compared`;
  return [`region ${region}`, '', ...shown, '', sums, ''].join('\n');
}

/**
 * Returns 0 if all groups are equal, 1 if any differs, and otherwise 3, for an incomplete
 * comparison.
 */
export function scrubExitCode({ groups }: ScrubReport): number {
  if (groups.some(({ verdict }) => verdict === 'differs')) return 1;
  return groups.every(({ verdict }) => verdict === 'equal') ? 0 : 3;
}
