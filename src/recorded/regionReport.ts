/** The result of validating a region's recordings, as `triad validate --json` prints it, and as text. */
import type { ValidatedTrace } from 'bisim';
import type { ClientCounts } from './membershipTrace/clientSteps.ts';

export interface GroupReport extends Partial<Readonly<ClientCounts>> {
  readonly group: number;
  /** The group that it split from. */
  readonly parent?: number | undefined;
  /** `empty`: its replicas started, but took no step. */
  readonly verdict: 'accepted' | 'rejected' | 'unknown' | 'empty';
  /** Why it was rejected, or not checked to its end. */
  readonly reason?: string;
  readonly recordedSteps: number;
  /**
   * The file with the group's translated steps. It has `events` steps, of which the spec allows
   * `matched`.
   */
  readonly trace?: string | undefined;
  readonly events: number;
  readonly matched: number;
  readonly rejection?: ValidatedTrace['rejection'];
}

export interface RegionReport {
  readonly schema: 'triad.validate.1';
  readonly verdict: 'ok' | 'violation' | 'unknown';
  readonly exitCode: number;
  readonly groups: readonly GroupReport[];
  readonly checked: readonly string[];
  readonly notChecked: readonly string[];
}

const formatCount = (count: number): string => count.toLocaleString('en-US');

const sum = (groups: readonly GroupReport[], name: keyof ClientCounts | 'recordedSteps'): number =>
  groups.reduce((total, group) => total + (group[name] ?? 0), 0);

function describeChecked(accepted: readonly GroupReport[]): string[] {
  if (accepted.length === 0) return [];
  const total = (name: Parameters<typeof sum>[1]): string => formatCount(sum(accepted, name));
  const children = accepted.filter(({ parent }) => parent !== undefined).length;
  return [
    `${total('recordedSteps')} steps of elections, replication, leases, membership changes and restarts`,
    `the values of ${total('reads')} single-item reads`,
    `${total('writes')} writes and refusals: the values that they read, deduplication, and replies`,
    ...(children === 0
      ? []
      : [`the items that each child of a split inherited (${children} in all)`]),
  ];
}

function describeNotChecked(groups: readonly GroupReport[]): string[] {
  const computed = sum(groups, 'computedWrites');
  const undetermined = sum(groups, 'undeterminedValues');
  return [
    ...groups.flatMap(({ group, verdict, reason }) => {
      if (verdict === 'unknown') return `group ${group}: ${reason}`;
      if (verdict === 'rejected') return `group ${group}: everything after the rejected step`;
      return verdict === 'empty' ? `group ${group}: it took no step` : [];
    }),
    ...(undetermined === 0
      ? []
      : [
          `${formatCount(undetermined)} values that were read: an earlier version recorded only one key per write`,
        ]),
    ...(computed === 0
      ? []
      : [
          `how ${formatCount(computed)} writes followed from the values that they read (expressions, transaction steps)`,
        ]),
    'range reads, such as Query, Scan and GetRecords, which nodes do not record',
    'anything that spans groups: routing, atomicity of transactions, global indexes and tables',
    'what endpoints and clients made of the replies; triad gameday --record checks client histories',
  ];
}

/** `problems` are failures of the validator that concern no single group. */
export function regionReport(
  groups: readonly GroupReport[],
  problems: readonly string[],
): RegionReport {
  const hasVerdict = (verdict: GroupReport['verdict']): boolean =>
    groups.some((each) => each.verdict === verdict);
  const isComplete = hasVerdict('accepted') && !hasVerdict('unknown') && problems.length === 0;
  const verdict = hasVerdict('rejected') ? 'violation' : isComplete ? 'ok' : 'unknown';
  // If no step at all can be translated, the recordings count as bad input.
  const unknownCode = groups.some(({ trace }) => trace !== undefined) ? 4 : 2;
  return {
    schema: 'triad.validate.1',
    verdict,
    exitCode: { ok: 0, violation: 1, unknown: unknownCode }[verdict],
    groups,
    checked: describeChecked(groups.filter((group) => group.verdict === 'accepted')),
    notChecked: [...problems, ...describeNotChecked(groups)],
  };
}

export function regionReportText(report: RegionReport): string {
  const { verdict, exitCode, groups, checked, notChecked } = report;
  const section = (title: string, lines: readonly string[]): string[] =>
    lines.length === 0 ? [] : [`${title}:`, ...lines.map((line) => `  - ${line}`), ''];
  const words = { accepted: 'ok', rejected: 'failed', unknown: 'inconclusive', empty: 'empty' };
  const counts = (['accepted', 'rejected', 'unknown', 'empty'] as const).flatMap((name) => {
    const count = groups.filter((group) => group.verdict === name).length;
    return count === 0 ? [] : `${count} ${words[name]}`;
  });
  const rejected = groups.filter((group) => group.verdict === 'rejected');
  const headline = { 0: 'ok', 1: 'FAILED', 4: 'INCONCLUSIVE' }[exitCode] ?? 'ERROR';
  const advice =
    verdict === 'violation'
      ? 'Report this as a bug in triad, with the recordings.'
      : 'Record all nodes of a new region from their first start, on one machine. If time ran out, raise --timeout.';
  return [
    ...section(
      'Failed',
      rejected.map(({ group, reason }) => `group ${group}: ${reason}`),
    ),
    ...section('Checked', checked),
    ...section('Not checked', notChecked),
    ...(verdict === 'ok' ? [] : [`next: ${advice}`, '']),
    `${headline}: ${groups.length} group${groups.length === 1 ? '' : 's'}${counts.map((each) => `, ${each}`).join('')} (exit ${exitCode})`,
    '',
  ].join('\n');
}
