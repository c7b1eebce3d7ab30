/**
 * Determines whether a storage node is ready and healthy, and explains any problem in an operator's
 * terms.
 *
 * Invariant: The problems reported here do not affect liveness: a node that responds counts as
 * alive. Restarting the node would not fix a full disk, for example.
 */
import type { Replica } from '../../replica/replica.ts';
import type { LogMode } from '../../../storage/log/log.ts';
import { certificateExpiryWarning } from '../../region/certificateHealth.ts';
import type { LogFindings } from '../disk/logScrubScheduler.ts';
import { rejoinBlockerMessages } from './rejoinMonitor.ts';
import type { RejoinBlocker } from './rejoinMonitor.ts';

type RebuildingReplica = Pick<Replica, 'group' | 'itemRebuild'>;

/** The parts of a node that the health check reads. */
export interface MonitoredNode {
  /** The mode of the node's write-ahead log. */
  readonly mode: LogMode;
  /** Whether the node's disk is slow. */
  readonly slow: boolean;
  readonly isDiskHung?: boolean;
  readonly lowOnSpace?: boolean;
  readonly damagedGroups: readonly number[];
  readonly logFindings?: Pick<LogFindings, 'corruptFiles' | 'failure'> | undefined;
  /** The state of the replicas on this node. Undefined until the node has started. */
  readonly hosting:
    | {
        /** The groups whose replica has stopped serving because its data is damaged. */
        readonly stoppedGroups: readonly number[];
        readonly rebuildingReplicas?: readonly RebuildingReplica[];
        /**
         * The groups that are short of a storage replica, because a log replica has replaced it.
         */
        readonly groupsShortOfStorage: readonly number[];
        /**
         * `overdue` lists the replicas that may have lost the end of their log, and have timed out
         * waiting for the other members.
         */
        readonly doubts?: { readonly overdue: readonly { readonly group: number }[] };
      }
    | undefined;
  readonly connectedPeers: readonly string[];
  /** `refusals` has one message for each reason why this node rejects its peers. */
  readonly handshakes?: { readonly refusals: readonly string[] };
  /** Undefined if the region has no archive. `failing` is the current error, if any. */
  readonly archiver:
    | { readonly failing: Error | undefined; readonly msSinceLastSuccess: number }
    | undefined;
}

export interface NodeHealth {
  /** The node is fully in service, so a rolling restart may stop the next node. */
  readonly ready: boolean;
  /** The node's problems, whether or not it is ready. Empty if it is healthy. */
  readonly reasons: readonly string[];
  /** Problems on other nodes, for an operator who is about to stop or wipe a node. */
  readonly notes: readonly string[];
}

/** The most groups or files that one message lists. */
const listedMax = 8;

export function formatGroups(groups: readonly number[]): string {
  const listed = groups.slice(0, listedMax).join(', ');
  const remainderNote = groups.length > listedMax ? ` and ${groups.length - listedMax} more` : '';
  return `${groups.length === 1 ? 'group' : 'groups'} ${listed}${remainderNote}`;
}

/**
 * Returns one message for each reason why the node has not rejoined groups, listing those groups.
 */
function describeRejoinBlockers(rejoinBlockers: ReadonlyMap<number, RejoinBlocker>): string[] {
  const groupsByBlocker = new Map<RejoinBlocker, number[]>();
  for (const [group, blocker] of rejoinBlockers) {
    if (!groupsByBlocker.has(blocker)) groupsByBlocker.set(blocker, []);
    groupsByBlocker.get(blocker)!.push(group);
  }
  return [...groupsByBlocker].map(
    ([blocker, blockedGroups]) =>
      `${rejoinBlockerMessages[blocker]} ${formatGroups(blockedGroups)}`,
  );
}

/**
 * Describes the groups that have no working replica on this node. A replica that is "in doubt" may
 * merely have lost the end of its log. It is not reported as damaged, because an operator might
 * then wipe data that its group needs.
 */
function describeUnavailableGroups(
  unavailable: readonly number[],
  { hosting }: MonitoredNode,
): string[] {
  const overdueGroups = new Set(hosting?.doubts?.overdue.map(({ group }) => group));
  const groupsInDoubt = unavailable.filter((group) => overdueGroups.has(group));
  const damaged = unavailable.filter((group) => !overdueGroups.has(group));
  const messages: string[] = [];
  if (damaged.length > 0) {
    messages.push(`its data for ${formatGroups(damaged)} is damaged and has not been rebuilt yet`);
  }
  if (groupsInDoubt.length > 0) {
    messages.push(
      `its log for ${formatGroups(groupsInDoubt)} is truncated, so it is waiting for all other ` +
        'members. Do not wipe it: start those members, or run triad recover if one is ' +
        'permanently lost',
    );
  }
  return messages;
}

function describeRebuilds(replicas: readonly RebuildingReplica[]): string[] {
  if (replicas.length === 0) return [];
  const groups = formatGroups(replicas.map(({ group }) => group));
  const [failure] = replicas.flatMap(({ itemRebuild }) => itemRebuild?.archiveFailure ?? []);
  const failureNote = failure === undefined ? '' : `. The archive cannot supply them: ${failure}`;
  const memberFailures = replicas.flatMap(({ itemRebuild }) => itemRebuild?.memberFailures ?? []);
  const memberNotes = new Set(
    memberFailures.map(({ node, cause }) => `. Node ${node} cannot supply them: ${cause}`),
  );
  return [
    `its items for ${groups} were lost or damaged; it still votes, and is rebuilding them${failureNote}${[...memberNotes].join('')}`,
  ];
}

/**
 * Describes damaged log files. The node is still ready, because it has their contents in memory.
 */
function describeLogDamage({ logFindings }: MonitoredNode): string[] {
  const { corruptFiles = [], failure } = logFindings ?? {};
  const messages: string[] = [];
  if (corruptFiles.length > 0) {
    messages.push(
      `its log is damaged on disk (${corruptFiles.slice(0, listedMax).join(', ')}); this clears once ` +
        'those records are archived. If it persists, restart only this node while all others are ' +
        "ready, and it will rebuild the missing data from them. If it is a group's only member, " +
        'keep it running and repair the archive',
    );
  }
  if (failure !== undefined) messages.push(`its log could not be scrubbed: ${failure.message}`);
  return messages;
}

export interface HealthContext {
  /** The number of other nodes in the region. */
  readonly peerCount: number;
  /**
   * The groups of which the node should have an up-to-date replica but does not yet, each with the
   * reason: see src/services/node/status/rejoinMonitor.ts.
   */
  readonly lacking: ReadonlyMap<number, RejoinBlocker>;
  /** The time until the node's certificate expires, or undefined if it has none. */
  readonly certificateLeftMs?: () => number | undefined;
  /** Returns the error if the node's TLS key file could not be reloaded. */
  readonly keyFileError?: () => string | undefined;
}

export function nodeHealth(
  node: MonitoredNode,
  { peerCount, lacking: rejoinBlockers, certificateLeftMs, keyFileError }: HealthContext,
): NodeHealth {
  const notReadyReasons: string[] = [];
  const { mode, slow, damagedGroups, connectedPeers, archiver } = node;
  const stoppedGroups = node.hosting?.stoppedGroups ?? [];
  if (mode === 'readOnly') {
    notReadyReasons.push('its disk is full, so it rejects writes: it resumes once space is freed');
  }
  if (node.isDiskHung === true)
    notReadyReasons.push('its disk hangs, so its replicas make no progress: check the device');
  if (mode === 'down') notReadyReasons.push('its log has stopped: the node is about to exit');
  // Damage does not matter in a group of which this node should hold no replica.
  const rebuilding = node.hosting?.rebuildingReplicas ?? [];
  const stillRunning = new Set([...stoppedGroups, ...rebuilding.map(({ group }) => group)]);
  const unavailable = damagedGroups.filter((group) => {
    return !stillRunning.has(group) && rejoinBlockers.has(group);
  });
  notReadyReasons.push(...describeRebuilds(rebuilding));
  notReadyReasons.push(...describeUnavailableGroups(unavailable, node));
  if (stoppedGroups.length > 0) {
    notReadyReasons.push(
      `its data for ${formatGroups(stoppedGroups)} was found damaged; it is retained, and rebuilt ` +
        'once most other replicas are healthy. If those are damaged too, do not wipe any node: ' +
        'restart them, and they will serve their intact data',
    );
  }
  if (peerCount > 0 && connectedPeers.length === 0)
    notReadyReasons.push('it has no connection to any other node');
  notReadyReasons.push(...(node.handshakes?.refusals ?? []));
  const alreadyReported = new Set(unavailable);
  notReadyReasons.push(
    ...describeRejoinBlockers(
      new Map([...rejoinBlockers].filter(([group]) => !alreadyReported.has(group))),
    ),
  );
  const reasons = [...notReadyReasons, ...describeLogDamage(node)];
  if (node.lowOnSpace === true && mode !== 'readOnly') {
    reasons.push(
      'its disk is almost full: a group rejects new data once most of its members are. ' +
        'Delete data or enlarge the disk',
    );
  }
  if (slow && node.isDiskHung !== true)
    reasons.push('its disk is slow: leadership moves to other nodes');
  if (archiver?.failing !== undefined) {
    const seconds = Math.round(archiver.msSinceLastSuccess / 1_000);
    const problem = archiver.failing.message;
    reasons.push(`archiving has stalled for ${seconds} s and logs are growing: ${problem}`);
  }
  const keyProblems = [certificateExpiryWarning(certificateLeftMs?.()), keyFileError?.()];
  reasons.push(...keyProblems.flatMap((problem) => problem ?? []));
  const groupsShortOfStorage = node.hosting?.groupsShortOfStorage ?? [];
  const note = `a replica of ${formatGroups(groupsShortOfStorage)} is missing: do not wipe any other node until it is rebuilt`;
  return {
    ready: notReadyReasons.length === 0,
    reasons,
    notes: groupsShortOfStorage.length > 0 ? [note] : [],
  };
}
