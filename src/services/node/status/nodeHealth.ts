/**
 * Whether all is well with a node, and if not why, in an operator's words. What must hold: a node
 * that serves is alive, whatever is said here: who starts it anew for a full disk mends nothing.
 */
import type { LogMode } from '../../../storage/log/log.ts';
import { certificateEnds } from '../../region/certificates.ts';
import type { LogFindings } from '../disk/logScrubbing.ts';
import { lacks } from './rejoining.ts';
import type { Lack } from './rejoining.ts';

/** What of a node is looked at. */
export interface Looked {
  readonly mode: LogMode;
  /** Its disk keeps others waiting. */
  readonly slow: boolean;
  readonly lowOnSpace?: boolean;
  readonly damagedGroups: readonly number[];
  readonly logFindings?: Pick<LogFindings, 'rotten' | 'failure'> | undefined;
  /** Undefined before it has begun. */
  readonly hosting:
    | {
        readonly stoppedGroups: readonly number[];
        /** They have a log replica in the place of a copy. */
        readonly shortGroups: readonly number[];
        readonly doubts?: { readonly overdue: readonly { readonly group: number }[] };
      }
    | undefined;
  readonly connectedPeers: readonly string[];
  /** Why other nodes are not heard. */
  readonly introductions?: { readonly refusals: readonly string[] };
  readonly archiver:
    { readonly failing: Error | undefined; readonly sinceWorkedMs: number } | undefined;
}

export interface NodeHealth {
  /** It does all it is there for: the next node may be stopped. */
  readonly ready: boolean;
  /** What is not well, ready or not; none: it is healthy. */
  readonly reasons: readonly string[];
  /** What is not well elsewhere, for whoever is about to stop or to wipe a node. */
  readonly notes: readonly string[];
}

/** Of so many groups the numbers are told. */
const namedMax = 8;

function numbersOf(groups: readonly number[]): string {
  const named = groups.slice(0, namedMax).join(', ');
  const more = groups.length > namedMax ? ` and ${groups.length - namedMax} more` : '';
  return `${groups.length === 1 ? 'group' : 'groups'} ${named}${more}`;
}

/** What it lacks to be back, each with the groups that this concerns. */
function lackingOf(lacking: ReadonlyMap<number, Lack>): string[] {
  const groups = new Map<Lack, number[]>();
  for (const [group, lack] of lacking) {
    if (!groups.has(lack)) groups.set(lack, []);
    groups.get(lack)!.push(group);
  }
  return [...groups].map(([lack, all]) => `${lacks[lack]} ${numbersOf(all)}`);
}

/** A log in doubt may be what its group needs: whoever reads that it is damaged would wipe it. */
function endedText(ended: readonly number[], { hosting }: Looked): string[] {
  const overdue = new Set(hosting?.doubts?.overdue.map(({ group }) => group));
  const doubtful = ended.filter((group) => overdue.has(group));
  const damaged = ended.filter((group) => !overdue.has(group));
  const said: string[] = [];
  if (damaged.length > 0) {
    said.push(`its data for ${numbersOf(damaged)} is damaged and has not been rebuilt yet`);
  }
  if (doubtful.length > 0) {
    said.push(
      `its log for ${numbersOf(doubtful)} is truncated, so it is waiting for all other ` +
        'members. Do not wipe it: start those members, or run triad recover if one is ' +
        'permanently lost',
    );
  }
  return said;
}

/** It is ready all the same: it has in memory what those files said. */
function logText({ logFindings }: Looked): string[] {
  const { rotten = [], failure } = logFindings ?? {};
  const said: string[] = [];
  if (rotten.length > 0) {
    said.push(
      `its log is damaged on disk (${rotten.slice(0, namedMax).join(', ')}); this clears once ` +
        'those records are archived. If it persists, restart only this node while all others are ' +
        "ready, and it will rebuild the missing data from them. If it is a group's only member, " +
        'keep it running and repair the archive',
    );
  }
  if (failure !== undefined) said.push(`its log could not be scrubbed: ${failure.message}`);
  return said;
}

export interface Around {
  /** How many other nodes the region has. */
  readonly others: number;
  /** See rejoining.ts. */
  readonly lacking: ReadonlyMap<number, Lack>;
  /** How long its certificate is still good; undefined: it has none. */
  readonly certificateLeftMs?: () => number | undefined;
  /** Why its key file is not in force. */
  readonly unusableKeys?: () => string | undefined;
}

export function nodeHealth(
  node: Looked,
  { others, lacking, certificateLeftMs, unusableKeys }: Around,
): NodeHealth {
  const unready: string[] = [];
  const { mode, slow, damagedGroups, connectedPeers, archiver } = node;
  const stoppedGroups = node.hosting?.stoppedGroups ?? [];
  if (mode === 'readOnly') {
    unready.push('its disk is full, so it rejects writes: it resumes once space is freed');
  }
  if (mode === 'down') unready.push('its log has stopped: the node is about to exit');
  // What is damaged of a group that this node is to hold nothing of is of no use to anybody.
  const ended = damagedGroups.filter((group) => {
    return !stoppedGroups.includes(group) && lacking.has(group);
  });
  unready.push(...endedText(ended, node));
  if (stoppedGroups.length > 0) {
    unready.push(
      `its data for ${numbersOf(stoppedGroups)} was found damaged; it is retained, and rebuilt ` +
        'once most other replicas are healthy. If those are damaged too, do not wipe any node: ' +
        'restart them, and they will serve their intact data',
    );
  }
  if (others > 0 && connectedPeers.length === 0)
    unready.push('it has no connection to any other node');
  unready.push(...(node.introductions?.refusals ?? []));
  const told = new Set(ended);
  unready.push(...lackingOf(new Map([...lacking].filter(([group]) => !told.has(group)))));
  const reasons = [...unready, ...logText(node)];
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
  const ofKeys = [certificateEnds(certificateLeftMs?.()), unusableKeys?.()];
  reasons.push(...ofKeys.flatMap((why) => why ?? []));
  const short = node.hosting?.shortGroups ?? [];
  const note = `a replica of ${numbersOf(short)} is missing: do not wipe any other node until it is rebuilt`;
  return { ready: unready.length === 0, reasons, notes: short.length > 0 ? [note] : [] };
}
