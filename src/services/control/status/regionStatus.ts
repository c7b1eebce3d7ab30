/** Builds a region's status from its nodes' statuses, and formats it as text for `triad status`. */
import type { LogMode } from '../../../storage/log/log.ts';
import type { AvailabilityStatus } from '../../availability/availability.ts';
import { alarmLines, availabilityLines } from '../../availability/availabilityText.ts';
import type { GroupConfig, Member, RegionConfig } from '../../region/regionConfig.ts';
import type { GroupStatus, NodeStatus } from '../../node/status/nodeStatus.ts';
import { certificateExpiryWarning } from '../../region/certificateHealth.ts';
import { majorityZone, zoneOfNode } from '../../region/nodeZones.ts';
import { findControlPlaneMismatch } from '../../region/handshakeInfo.ts';
import { nodeOf } from '../../region/replicaNames.ts';
import { instanceLines, tableLines } from './tableStatus.ts';
import type { InstanceStatus, TableStatus } from './tableStatus.ts';
import type { ScrubStatus } from '../../scrub/scrubScheduler.ts';
import type { Space } from '../../../platform/freeSpace.ts';
import { archiveText } from './storageStatus.ts';
import type { ArchiveStatus } from './storageStatus.ts';
import { findStuckGroups, stuckLines } from './stuckGroups.ts';
import type { StuckGroups } from './stuckGroups.ts';
import { findGrayFailures, grayFailureLines } from './grayFailures.ts';
import type { GrayFailures } from './grayFailures.ts';
import { zoneWarnings } from './zoneWarnings.ts';

export interface RegionStatus extends GrayFailures {
  readonly region: string;
  readonly nodes: readonly {
    readonly node: string;
    readonly zone: string;
    readonly up: boolean;
    /**
     * The mode of the node's log: `readOnly` if its disk is full, and `down` if the node does not
     * respond.
     */
    readonly mode: LogMode;
    readonly replicas: number;
    /** The number of groups that the node leads. */
    readonly leads: number;
    /** The health problems that the node reports. */
    readonly reasons: readonly string[];
    /** Absent if the node does not report it. */
    readonly disk?: Space;
  }[];
  readonly groups: readonly {
    readonly group: number;
    /** The node of the serving leader, or '' if there is none. */
    readonly leader: string;
    readonly commit: number;
    /** Set if one zone holds a quorum of the members, and so can acknowledge writes alone. */
    readonly majorityZone?: string;
    readonly members: readonly {
      readonly node: string;
      readonly replica: string;
      readonly role: 'storage' | 'log';
      /** `damaged` means that the node is up, but its data for this group cannot be trusted. */
      readonly phase: GroupStatus['phase'] | 'down' | 'damaged';
      /** Whether the replica rejects writes because its disk is full. */
      readonly readOnly: boolean;
      /** Slots that the most advanced member knows to be chosen and this one does not. */
      readonly lag: number;
    }[];
    /** The replicas that are copying the group in order to become members. */
    readonly copying: readonly {
      readonly node: string;
      readonly replica: string;
      /** The number of slots copied so far. */
      readonly copied: number;
      /** Why the last attempt to copy the items failed, if it did. */
      readonly failure?: string;
    }[];
  }[];
  /** The groups that need an operator; absent if there are none. */
  readonly stuck?: readonly StuckGroups[];
  /** See zoneWarnings.ts; absent if there are none. */
  readonly zoneWarnings?: readonly string[];
  /** The tables that have dedicated groups. */
  readonly tables?: readonly TableStatus[];
  /** Instances of the metadata service. */
  readonly metadata?: readonly InstanceStatus[];
  readonly availability?: AvailabilityStatus;
  /** Absent in a region without an archive. */
  readonly archive?: ArchiveStatus;
  /** The progress and findings of the periodic scrubs. */
  readonly scrub?: ScrubStatus;
  /** The time until the control plane's certificate expires, if it has one. */
  readonly certificateLeftMs?: number;
}

export function regionStatus(
  region: RegionConfig,
  statuses: readonly (NodeStatus | undefined)[],
  disks: ReadonlyMap<string, Space> = new Map(),
): RegionStatus {
  const statusOfNode = (node: string): NodeStatus | undefined =>
    statuses.find((each) => each?.node === node);
  // A leaving node that has stopped responding is no longer part of the region.
  const currentNodes = region.nodes.filter(
    ({ id, leaving }) => leaving !== true || statusOfNode(id) !== undefined,
  );
  const nodes = currentNodes.map(({ id, zone }) => {
    const {
      groups = [],
      mode = 'down',
      reasons: reportedReasons = [],
      terms: announcedSettings,
    } = statusOfNode(id) ?? {};
    const reasons = [
      ...reportedReasons,
      ...[announcedSettings && findControlPlaneMismatch(region, announcedSettings)].flatMap(
        (why) => why ?? [],
      ),
    ];
    const leaderCount = groups.filter(({ phase }) => phase === 'leader').length;
    const up = statusOfNode(id) !== undefined;
    const disk = disks.has(id) && { disk: disks.get(id)! };
    return {
      node: id,
      zone,
      up,
      mode,
      replicas: groups.length,
      leads: leaderCount,
      reasons,
      ...disk,
    };
  });
  const zoneOf = zoneOfNode(region.nodes);
  const groups = region.groups.map((config) => {
    const { number } = config;
    const replicas = statuses.flatMap(
      (each) => each?.groups.filter(({ group }) => group === number) ?? [],
    );
    const members = membersOf(config, replicas);
    const memberStatuses = members.map(({ replica }) =>
      replicas.find((each) => each.replica === replica),
    );
    const commit = Math.max(0, ...memberStatuses.map((each) => each?.commit ?? 0));
    const leader = members.find((_, i) => memberStatuses[i]?.serving === true)?.node ?? '';
    const phaseOf = (
      node: string,
      replicaStatus: GroupStatus | undefined,
    ): GroupStatus['phase'] | 'down' | 'damaged' =>
      statusOfNode(node)?.damaged?.includes(number) === true
        ? 'damaged'
        : (replicaStatus?.phase ?? 'down');
    const copying = statuses.flatMap((each) => {
      const pending = each?.groups.find(({ group, epoch }) => group === number && epoch === 0);
      if (each === undefined || pending === undefined) return [];
      const { replica, copied, copyFailure: failure } = pending;
      return [{ node: each.node, replica, copied, ...(failure !== undefined && { failure }) }];
    });
    const zone = majorityZone(
      members.map(({ node }) => node),
      zoneOf,
    );
    return {
      group: number,
      leader,
      commit,
      ...(zone !== undefined && { majorityZone: zone }),
      members: members.map(({ node, replica, role }, i) => ({
        node,
        replica,
        role,
        phase: phaseOf(node, memberStatuses[i]),
        readOnly: memberStatuses[i] !== undefined && statusOfNode(node)?.mode === 'readOnly',
        lag: commit - (memberStatuses[i]?.commit ?? 0),
      })),
      copying,
    };
  });
  const warnings = zoneWarnings(region.nodes, groups);
  const stuck = findStuckGroups(region, statuses, groups);
  return {
    region: region.region,
    nodes,
    groups,
    ...findGrayFailures(region, statusOfNode),
    ...(stuck.length > 0 && { stuck }),
    ...(warnings.length > 0 && { zoneWarnings: warnings }),
  };
}

/** The members of the newest epoch that any replica reports. */
function membersOf(config: GroupConfig, replicas: readonly GroupStatus[]): readonly Member[] {
  const newest = [...replicas].sort((a, b) => b.epoch - a.epoch)[0];
  if (newest === undefined || newest.epoch === 0) return config.members;
  return newest.members.map((replica) => ({
    replica,
    node: nodeOf(config, replica),
    role: newest.storage.includes(replica) ? 'storage' : 'log',
  }));
}

const shownMax = 20;
export const stateText = {
  up: 'up',
  quarantined: 'damaged',
  readOnly: 'readOnly',
  down: 'stopped',
};

const formatDuration = (seconds: number): string =>
  seconds < 3_600 ? `${Math.ceil(seconds / 60)} min` : `${Math.ceil(seconds / 3_600)} h`;

/** Formats the progress and findings of the scrubs. */
function scrubLines(
  { compared: scrubbedGroupCount, oldestSeconds, findings }: ScrubStatus,
  groupCount: number,
): string[] {
  const oldestAge = formatDuration(oldestSeconds);
  const progressLine =
    scrubbedGroupCount === groupCount
      ? `  scrubbed: all groups within ${oldestAge}`
      : `  scrubbed: ${scrubbedGroupCount} of ${groupCount} groups since the control plane started ${oldestAge} ago`;
  const findingLines = findings
    .slice(0, shownMax)
    .flatMap(({ group, seconds, told: differences }) => {
      return [
        `  group ${group} DIFFERS, seen ${formatDuration(seconds)} ago:`,
        ...differences.map((line) => `    ${line}`),
      ];
    });
  return ['', progressLine, ...findingLines];
}

export function statusText(status: RegionStatus): string {
  const { region, nodes, groups, scrub, availability } = status;
  const lines = [`region ${region}`, '', ...stuckLines(status.stuck ?? [])];
  if (availability !== undefined) lines.push(...alarmLines(availability));
  lines.push(formatRow(['node', 'zone', 'state', 'replicas', 'leads']));
  for (const { node, zone, up, mode, replicas, leads: leaderCount } of nodes) {
    lines.push(
      formatRow([node, zone, up ? stateText[mode] : 'down', String(replicas), String(leaderCount)]),
    );
  }
  const warnings = nodes.flatMap(({ node, reasons }) => reasons.map((why) => `  ${node}: ${why}`));
  warnings.push(...grayFailureLines(status).map((line) => `  ${line}`));
  const underReplicated = groups.filter(({ members }) =>
    members.some(({ role }) => role === 'log'),
  );
  if (underReplicated.length > 0) {
    const groupCount =
      underReplicated.length === 1 ? 'a group' : `${underReplicated.length} groups`;
    warnings.push(
      `  a replica of ${groupCount} is missing: do not wipe any node until it is rebuilt`,
    );
  }
  warnings.push(...(status.zoneWarnings ?? []).map((warning) => `  ${warning}`));
  const expiryWarning = certificateExpiryWarning(status.certificateLeftMs);
  if (expiryWarning !== undefined) warnings.push(`  the control plane: ${expiryWarning}`);
  if (warnings.length > 0) lines.push('', ...warnings);
  lines.push('', formatRow(['group', 'leader', 'commit', 'members']));
  // Groups without a leader need attention, so they come first.
  const sortedGroups = [...groups].sort(
    (a, b) => Number(a.leader !== '') - Number(b.leader !== ''),
  );
  for (const { group, leader, commit, members, copying } of sortedGroups.slice(0, shownMax)) {
    const memberTexts = members.map(({ node, role, phase, readOnly, lag }) => {
      const behind = phase !== 'down' && phase !== 'damaged' && lag > 0 ? ` ${lag} behind` : '';
      const full = readOnly ? ' read-only' : '';
      return `${node} ${role === 'log' ? 'log ' : ''}${phase}${full}${behind}`;
    });
    const copies = copying.map(
      ({ node, copied, failure }) =>
        `${node} copying, ${copied} so far${failure === undefined ? '' : ` (${failure})`}`,
    );
    const memberList = [...memberTexts, ...copies].join(', ');
    lines.push(formatRow([String(group), leader || 'none', String(commit), memberList]));
  }
  if (sortedGroups.length > shownMax)
    lines.push(`  … and ${sortedGroups.length - shownMax} more groups`);
  lines.push(...tableLines(status.tables ?? []), ...instanceLines(status.metadata ?? []));
  if (availability !== undefined) lines.push(...availabilityLines(availability));
  if (status.archive !== undefined) lines.push('', `  archive: ${archiveText(status.archive)}`);
  const scrubSection = scrub === undefined ? [] : scrubLines(scrub, groups.length);
  return `${[...lines, ...scrubSection].join('\n')}\n`;
}

const columnWidth = 10;
const formatRow = (cells: readonly string[]): string =>
  `  ${cells.map((cell, i) => (i < cells.length - 1 ? cell.padEnd(columnWidth) : cell)).join('')}`;
