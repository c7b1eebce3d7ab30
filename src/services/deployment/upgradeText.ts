/** Formats an upgrade plan as text. */
import { formatText } from '../region/formats.ts';
import type { Surveyed } from './survey.ts';
import type { UpgradePlan } from './upgradePlan.ts';

export const upgradeExitCodes = { go: 0, done: 0, stopped: 0, refused: 1, wait: 3 };

function cellsOf({ name, role, state, version, reads, pinned }: Surveyed): readonly string[] {
  const unnamed = state === 'silent' || state === 'unknown' ? '-' : 'earlier';
  return [name, role, state, version ?? unnamed, `${reads ?? '-'}`, `${pinned ?? '-'}`];
}

function tableOf(processes: readonly Surveyed[]): readonly string[] {
  const head = ['process', 'role', 'state', 'version', 'reads', 'pinned'];
  const rows = [head, ...processes.map(cellsOf)];
  const widths = head.map((_, i) => 3 + Math.max(...rows.map((row) => row[i]!.length)));
  return rows.map((row) => `  ${row.map((cell, i) => cell.padEnd(widths[i]!)).join('')}`.trimEnd());
}

function verdictOf({ verdict, next, processes }: UpgradePlan): string {
  const state = processes.find(({ name }) => name === next)?.state;
  const stopping =
    state === 'ready' || state === 'unready' ? `stop ${next} with SIGTERM, and start` : 'start';
  return {
    go: `Go: ${stopping} the target version as ${next}. Then check again.`,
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
  const { region, target, inUse, backTo, order, reasons, processes } = plan;
  const isEarlier = ({ version, pinned = 0 }: Surveyed): boolean =>
    version === undefined && pinned > inUse;
  const isOpen = processes.some(isEarlier);
  const program =
    target.version === undefined ? 'a version that' : `this version, ${target.version}, which`;
  return [
    `region ${region}`,
    '',
    ...tableOf(processes),
    '',
    `  target       ${program} reads up to ${formatText(target.reads)}`,
    `  in use       ${isOpen ? 'not recorded by earlier versions' : formatText(inUse)}`,
    `  rollback     to any version that reads ${formatText(backTo)}`,
    ...(order.length > 0 ? [`  order        ${order.join(', ')}`] : []),
    '',
    verdictOf(plan),
    ...reasons.map((why) => `  ${why}`),
    '',
  ].join('\n');
}
