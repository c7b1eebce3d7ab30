/**
 * Determines whether a node is ready and healthy, and explains any problem in an operator's terms.
 *
 * Invariant: a node that responds counts as alive, whatever is reported here. Restarting it would
 * not fix a full disk, for example.
 */
import type { LogMode } from '../../../storage/log/log.ts';
import { certificateExpiryWarning } from '../../region/certificateHealth.ts';
import type { LogFindings } from '../disk/logScrubScheduler.ts';
import { rejoinBlockerMessages } from './rejoinMonitor.ts';
import type { RejoinBlocker } from './rejoinMonitor.ts';

/** The parts of a node that the health check reads. */
export interface HealthSubject {
  readonly mode: LogMode;
  /** Whether the node's disk is slow. */
  readonly slow: boolean;
  readonly lowOnSpace?: boolean;
  readonly damagedGroups: readonly number[];
  readonly logFindings?: Pick<LogFindings, 'rotten' | 'failure'> | undefined;
  /** Undefined until the node has started. */
  readonly hosting:
    | {
        readonly stoppedGroups: readonly number[];
        /** The groups in which a log replica has replaced a storage replica. */
        readonly shortGroups: readonly number[];
        readonly doubts?: { readonly overdue: readonly { readonly group: number }[] };
      }
    | undefined;
  readonly connectedPeers: readonly string[];
  /** Why peers are being rejected. */
  readonly handshakes?: { readonly refusals: readonly string[] };
  readonly archiver:
    { readonly failing: Error | undefined; readonly sinceWorkedMs: number } | undefined;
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

function formatGroups(groups: readonly number[]): string {
  const listed = groups.slice(0, listedMax).join(', ');
  const more = groups.length > listedMax ? ` and ${groups.length - listedMax} more` : '';
  return `${groups.length === 1 ? 'group' : 'groups'} ${listed}${more}`;
}

/** One message for each reason why the node has not rejoined, with the groups that it affects. */
function describeRejoinBlockers(lacking: ReadonlyMap<number, RejoinBlocker>): string[] {
  const groups = new Map<RejoinBlocker, number[]>();
  for (const [group, blocker] of lacking) {
    if (!groups.has(blocker)) groups.set(blocker, []);
    groups.get(blocker)!.push(group);
  }
  return [...groups].map(
    ([blocker, all]) => `${rejoinBlockerMessages[blocker]} ${formatGroups(all)}`,
  );
}

/**
 * Describes the groups without a working replica. A log in doubt is not called damaged, because an
 * operator might then wipe data that its group needs.
 */
function describeUnavailableGroups(
  unavailable: readonly number[],
  { hosting }: HealthSubject,
): string[] {
  const overdue = new Set(hosting?.doubts?.overdue.map(({ group }) => group));
  const doubtful = unavailable.filter((group) => overdue.has(group));
  const damaged = unavailable.filter((group) => !overdue.has(group));
  const messages: string[] = [];
  if (damaged.length > 0) {
    messages.push(`its data for ${formatGroups(damaged)} is damaged and has not been rebuilt yet`);
  }
  if (doubtful.length > 0) {
    messages.push(
      `its log for ${formatGroups(doubtful)} is truncated, so it is waiting for all other ` +
        'members. Do not wipe it: start those members, or run triad recover if one is ' +
        'permanently lost',
    );
  }
  return messages;
}

/**
 * Describes damaged log files. The node is still ready, because it has their contents in memory.
 */
function describeLogDamage({ logFindings }: HealthSubject): string[] {
  const { rotten: corruptFiles = [], failure } = logFindings ?? {};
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
  readonly others: number;
  /**
   * The groups that the node has not rejoined yet, and why: see
   * src/services/node/status/rejoinMonitor.ts.
   */
  readonly lacking: ReadonlyMap<number, RejoinBlocker>;
  /** The time until the node's certificate expires, or undefined if it has none. */
  readonly certificateLeftMs?: () => number | undefined;
  /** Why the node's key file could not be used, if so. */
  readonly unusableKeys?: () => string | undefined;
}

export function nodeHealth(
  node: HealthSubject,
  { others, lacking, certificateLeftMs, unusableKeys }: HealthContext,
): NodeHealth {
  const unready: string[] = [];
  const { mode, slow, damagedGroups, connectedPeers, archiver } = node;
  const stoppedGroups = node.hosting?.stoppedGroups ?? [];
  if (mode === 'readOnly') {
    unready.push('its disk is full, so it rejects writes: it resumes once space is freed');
  }
  if (mode === 'down') unready.push('its log has stopped: the node is about to exit');
  // Damage does not matter in a group of which this node should hold no replica.
  const unavailable = damagedGroups.filter((group) => {
    return !stoppedGroups.includes(group) && lacking.has(group);
  });
  unready.push(...describeUnavailableGroups(unavailable, node));
  if (stoppedGroups.length > 0) {
    unready.push(
      `its data for ${formatGroups(stoppedGroups)} was found damaged; it is retained, and rebuilt ` +
        'once most other replicas are healthy. If those are damaged too, do not wipe any node: ' +
        'restart them, and they will serve their intact data',
    );
  }
  if (others > 0 && connectedPeers.length === 0)
    unready.push('it has no connection to any other node');
  unready.push(...(node.handshakes?.refusals ?? []));
  const alreadyReported = new Set(unavailable);
  unready.push(
    ...describeRejoinBlockers(
      new Map([...lacking].filter(([group]) => !alreadyReported.has(group))),
    ),
  );
  const reasons = [...unready, ...describeLogDamage(node)];
  if (node.lowOnSpace === true && mode !== 'readOnly') {
    reasons.push(
      'its disk is almost full: a group rejects new data once most of its members are. ' +
        'Delete data or enlarge the disk',
    );
  }
  if (slow) reasons.push('its disk is slow: leadership moves to other nodes');
  if (archiver?.failing !== undefined) {
    const seconds = Math.round(archiver.sinceWorkedMs / 1_000);
    const why = archiver.failing.message;
    reasons.push(`archiving has stalled for ${seconds} s and logs are growing: ${why}`);
  }
  const keyProblems = [certificateExpiryWarning(certificateLeftMs?.()), unusableKeys?.()];
  reasons.push(...keyProblems.flatMap((why) => why ?? []));
  const short = node.hosting?.shortGroups ?? [];
  const note = `a replica of ${formatGroups(short)} is missing: do not wipe any other node until it is rebuilt`;
  return { ready: unready.length === 0, reasons, notes: short.length > 0 ? [note] : [] };
}
