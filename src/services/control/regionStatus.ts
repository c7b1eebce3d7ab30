/** Builds a region's status from its nodes' statuses, and formats it as text for `triad status`. */
import type { LogMode } from '../../storage/log/log.ts';
import type { AvailabilityStatus } from '../availability/availability.ts';
import { alarmLines, availabilityLines } from '../availability/availabilityText.ts';
import type { GroupConfig, Member, RegionConfig } from '../region/regionConfig.ts';
import type { GroupStatus, NodeStatus } from '../node/status/nodeStatus.ts';
import { certificateEnds } from '../region/certificates.ts';
import { majorityZone, zoneOfNode } from '../region/nodeZones.ts';
import { misjudged } from '../region/terms.ts';
import { nodeOf } from '../region/replicaNames.ts';
import { instanceLines, tableLines } from './tableStatus.ts';
import type { InstanceStatus, TableStatus } from './tableStatus.ts';
import type { ScrubStatus } from '../scrub/scrubbing.ts';
import type { Space } from '../../world/freeSpace.ts';
import { archiveText } from './storageStatus.ts';
import type { ArchiveStatus } from './storageStatus.ts';
import { zoneWarnings } from './zoneWarnings.ts';

export interface RegionStatus {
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
    }[];
  }[];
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
  seen: readonly (NodeStatus | undefined)[],
  disks: ReadonlyMap<string, Space> = new Map(),
): RegionStatus {
  const at = (node: string): NodeStatus | undefined => seen.find((each) => each?.node === node);
  // A leaving node that has stopped responding is no longer part of the region.
  const there = region.nodes.filter(({ id, leaving }) => leaving !== true || at(id) !== undefined);
  const nodes = there.map(({ id, zone }) => {
    const { groups = [], mode = 'down', reasons: said = [], terms } = at(id) ?? {};
    const reasons = [...said, ...[terms && misjudged(region, terms)].flatMap((why) => why ?? [])];
    const leads = groups.filter(({ phase }) => phase === 'leader').length;
    const up = at(id) !== undefined;
    const disk = disks.has(id) && { disk: disks.get(id)! };
    return { node: id, zone, up, mode, replicas: groups.length, leads, reasons, ...disk };
  });
  const zoneOf = zoneOfNode(region.nodes);
  const groups = region.groups.map((config) => {
    const { number } = config;
    const all = seen.flatMap((each) => each?.groups.filter(({ group }) => group === number) ?? []);
    const members = membersOf(config, all);
    const known = members.map(({ replica }) => all.find((each) => each.replica === replica));
    const commit = Math.max(0, ...known.map((each) => each?.commit ?? 0));
    const leader = members.find((_, i) => known[i]?.serving === true)?.node ?? '';
    const phaseOf = (
      node: string,
      of: GroupStatus | undefined,
    ): GroupStatus['phase'] | 'down' | 'damaged' =>
      at(node)?.damaged?.includes(number) === true ? 'damaged' : (of?.phase ?? 'down');
    const copying = seen.flatMap((each) => {
      const waiting = each?.groups.find(({ group, epoch }) => group === number && epoch === 0);
      if (each === undefined || waiting === undefined) return [];
      return [{ node: each.node, replica: waiting.replica, copied: waiting.copied }];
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
        phase: phaseOf(node, known[i]),
        readOnly: known[i] !== undefined && at(node)?.mode === 'readOnly',
        lag: commit - (known[i]?.commit ?? 0),
      })),
      copying,
    };
  });
  const warnings = zoneWarnings(region.nodes, groups);
  return {
    region: region.region,
    nodes,
    groups,
    ...(warnings.length > 0 && { zoneWarnings: warnings }),
  };
}

/** The members of the newest epoch that any replica reports. */
function membersOf(config: GroupConfig, all: readonly GroupStatus[]): readonly Member[] {
  const newest = [...all].sort((a, b) => b.epoch - a.epoch)[0];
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

const span = (seconds: number): string =>
  seconds < 3_600 ? `${Math.ceil(seconds / 60)} min` : `${Math.ceil(seconds / 3_600)} h`;

/** Formats the progress and findings of the scrubs. */
function scrubLines({ compared, oldestSeconds, findings }: ScrubStatus, groups: number): string[] {
  const within = span(oldestSeconds);
  const come =
    compared === groups
      ? `  scrubbed: all groups within ${within}`
      : `  scrubbed: ${compared} of ${groups} groups since the control plane started ${within} ago`;
  const found = findings.slice(0, shownMax).flatMap(({ group, seconds, told }) => {
    return [
      `  group ${group} DIFFERS, seen ${span(seconds)} ago:`,
      ...told.map((line) => `    ${line}`),
    ];
  });
  return ['', come, ...found];
}

export function statusText(status: RegionStatus): string {
  const { region, nodes, groups, scrub, availability } = status;
  const lines = [`region ${region}`, ''];
  if (availability !== undefined) lines.push(...alarmLines(availability));
  lines.push(row(['node', 'zone', 'state', 'replicas', 'leads']));
  for (const { node, zone, up, mode, replicas, leads } of nodes) {
    lines.push(row([node, zone, up ? stateText[mode] : 'down', String(replicas), String(leads)]));
  }
  const unwell = nodes.flatMap(({ node, reasons }) => reasons.map((why) => `  ${node}: ${why}`));
  const short = groups.filter(({ members }) => members.some(({ role }) => role === 'log'));
  if (short.length > 0) {
    const groupsOf = short.length === 1 ? 'a group' : `${short.length} groups`;
    unwell.push(`  a replica of ${groupsOf} is missing: do not wipe any node until it is rebuilt`);
  }
  unwell.push(...(status.zoneWarnings ?? []).map((warning) => `  ${warning}`));
  const ends = certificateEnds(status.certificateLeftMs);
  if (ends !== undefined) unwell.push(`  the control plane: ${ends}`);
  if (unwell.length > 0) lines.push('', ...unwell);
  lines.push('', row(['group', 'leader', 'commit', 'members']));
  // Groups without a leader need attention, so they come first.
  const order = [...groups].sort((a, b) => Number(a.leader !== '') - Number(b.leader !== ''));
  for (const { group, leader, commit, members, copying } of order.slice(0, shownMax)) {
    const shown = members.map(({ node, role, phase, readOnly, lag }) => {
      const behind = phase !== 'down' && phase !== 'damaged' && lag > 0 ? ` ${lag} behind` : '';
      const full = readOnly ? ' read-only' : '';
      return `${node} ${role === 'log' ? 'log ' : ''}${phase}${full}${behind}`;
    });
    const copies = copying.map(({ node, copied }) => `${node} copying, ${copied} so far`);
    const all = [...shown, ...copies].join(', ');
    lines.push(row([String(group), leader || 'none', String(commit), all]));
  }
  if (order.length > shownMax) lines.push(`  … and ${order.length - shownMax} more groups`);
  lines.push(...tableLines(status.tables ?? []), ...instanceLines(status.metadata ?? []));
  if (availability !== undefined) lines.push(...availabilityLines(availability));
  if (status.archive !== undefined) lines.push('', `  archive: ${archiveText(status.archive)}`);
  const scrubbed = scrub === undefined ? [] : scrubLines(scrub, groups.length);
  return `${[...lines, ...scrubbed].join('\n')}\n`;
}

const width = 10;
const row = (cells: readonly string[]): string =>
  `  ${cells.map((cell, i) => (i < cells.length - 1 ? cell.padEnd(width) : cell)).join('')}`;
