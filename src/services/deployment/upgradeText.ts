/**
 * Formats an upgrade plan as text. For each process, `reads` is the newest storage format that its
 * program can read, and `pinned` is the format that any later program on its data must be able to
 * read.
 */
import { describeFormat } from '../region/formats.ts';
import { lastRelease } from '../region/releases.ts';
import type { SurveyedProcess } from './survey.ts';
import type { UpgradePlan } from './upgradePlan.ts';

export const upgradeExitCodes = { go: 0, done: 0, stopped: 0, refused: 1, wait: 3 };

function cellsOf({
  name,
  role,
  state,
  version,
  reads,
  pinned,
}: SurveyedProcess): readonly string[] {
  return [name, role, state, version ?? '-', `${reads ?? '-'}`, `${pinned ?? '-'}`];
}

function formatTable(processes: readonly SurveyedProcess[]): readonly string[] {
  const head = ['process', 'role', 'state', 'version', 'reads', 'pinned'];
  const rows = [head, ...processes.map(cellsOf)];
  const widths = head.map((_, i) => 3 + Math.max(...rows.map((row) => row[i]!.length)));
  return rows.map((row) => `  ${row.map((cell, i) => cell.padEnd(widths[i]!)).join('')}`.trimEnd());
}

function formatVerdict({ verdict, next, processes }: UpgradePlan): string {
  const state = processes.find(({ name }) => name === next)?.state;
  const actionText =
    state === 'ready' || state === 'unready' ? `stop ${next} with SIGTERM, and start` : 'start';
  return {
    go: `Go: ${actionText} the target version as ${next}. Then check again.`,
    wait: next === undefined ? 'Wait:' : `Wait: ${next} cannot be stopped safely yet.`,
    done:
      'Done: every process reports the target version and formats. Builds that share both ' +
      'cannot be distinguished: to deploy such a build, restart each process when --next ' +
      'allows it.',
    stopped: 'The region is stopped: the target version can be started on all nodes, in any order.',
    refused: 'Refused: the target version is incompatible with this region. Nothing was changed.',
  }[verdict];
}

export function upgradeText(plan: UpgradePlan): string {
  const { region, target, inUse, backTo: rollbackFormat, order, reasons, processes } = plan;
  const rollback =
    rollbackFormat <= lastRelease.reads
      ? `to ${lastRelease.version}`
      : `impossible, because ${describeFormat(rollbackFormat)} is pinned`;
  return [
    `region ${region}`,
    '',
    ...formatTable(processes),
    '',
    `  target       this version, ${target.version}, which reads up to ${describeFormat(target.reads)}`,
    `  in use       ${describeFormat(inUse)}`,
    `  rollback     ${rollback}`,
    ...(order.length > 0 ? [`  order        ${order.join(', ')}`] : []),
    '',
    formatVerdict(plan),
    ...reasons.map((why) => `  ${why}`),
    '',
  ].join('\n');
}
