/**
 * Tracks the last log position that each other node has reported, to detect rollbacks. A node whose
 * data directory was restored from an older copy has forgotten what it promised and acknowledged.
 * It cannot detect that itself, but its peers can.
 *
 * Invariant: a peer that knows a node to be behind its reported position ignores that node's
 * messages, so that no majority counts it. The peer also informs the node, which then stops. A
 * wiped node starts a new log, and does not count as rolled back.
 */
import { z } from 'zod/v3';
import { openJson, sealJson } from '../../../storage/sealedJson.ts';
import type { FileKind } from '../../../storage/fileFormat.ts';
import { readWhole, replaceFile } from '../../../storage/wholeFile.ts';
import { Malformed } from '../../../platform/bytes.ts';
import type { Clock, Timer } from '../../../platform/clock.ts';
import type { Disk } from '../../../platform/disk.ts';
import { randomName } from '../../../platform/random.ts';
import type { RegionConfig } from '../../region/regionConfig.ts';
import type { Peers } from '../links/peers.ts';
import type { GroupMessage } from '../../replica/messageCodec.ts';

/** A log has a unique name, and its positions only grow. */
export interface LogPosition {
  readonly log: string;
  readonly position: number;
}

/**
 * A node's log position and start count. The count exposes an old copy even if little was written
 * after it.
 */
export interface NodePosition extends LogPosition {
  readonly starts: number;
}

const positionSchema = z.object({
  log: z.string(),
  position: z.number(),
  starts: z.number(),
  /**
   * A random ID of the process. Two processes with the same start count run on different copies of
   * a directory.
   */
  run: z.string(),
});
type ReportedPosition = Readonly<z.infer<typeof positionSchema>>;

const peerRecordSchema = positionSchema.extend({
  /** The names of the node's previous logs, oldest first. */
  former: z.array(z.string()).readonly(),
});
type PeerRecord = Readonly<z.infer<typeof peerRecordSchema>>;

/**
 * The report that a node sends to a peer: its own position, and in `known` the position that it
 * last knew the peer to have. Reports are sent and stored as JSON, so the field names are fixed.
 */
const reportSchema = positionSchema.extend({
  known: peerRecordSchema.optional(),
  /**
   * A sequence number within the sending process, since reports on successive connections may
   * arrive in any order.
   */
  number: z.number().optional(),
  /** The sender considers the receiver rolled back, and drops its messages. */
  isUnheard: z.boolean().optional(),
});
type PositionReport = Readonly<z.infer<typeof reportSchema>>;

function parseReport(json: string): PositionReport {
  try {
    return reportSchema.parse(JSON.parse(json));
  } catch {
    throw new Malformed('invalid log position');
  }
}

/**
 * The reserved group number under which reports are sent, as JSON in the `from` field of a
 * `question` message.
 */
const logPositionGroup = 2 ** 32 + 2;
const reportIntervalMs = 250;
/**
 * The interval between saves. A killed process loses the positions that it learned since the last
 * save, but the other nodes have received the same reports.
 */
const saveIntervalMs = 5_000;
const formerLogsMax = 100;
/** The file in which the peers' positions are saved. */
export const peerLogsFileName = 'other-logs';
export const peerLogsFileKind: FileKind = { magic: 'triadoth', format: 1 };

/** Whether a node's current position shows that it has lost state that it had reported earlier. */
export function isRolledBack(
  current: ReportedPosition,
  lastKnown: PeerRecord | undefined,
): boolean {
  if (lastKnown === undefined) return false;
  if (lastKnown.log !== current.log) return lastKnown.former.includes(current.log);
  if (current.starts === lastKnown.starts && current.run !== lastKnown.run) return true;
  return current.starts < lastKnown.starts || current.position < lastKnown.position;
}

/** Updates the record of a node with its newly reported position. */
export function updatePeerRecord(
  { log, position, starts, run: processId }: ReportedPosition,
  lastKnown: PeerRecord | undefined,
): PeerRecord {
  const formerLogs = lastKnown?.former ?? [];
  const isNewLog = lastKnown !== undefined && lastKnown.log !== log;
  const updatedFormerLogs = isNewLog
    ? [...formerLogs, lastKnown.log].slice(-formerLogsMax)
    : formerLogs;
  return { log, position, starts, run: processId, former: updatedFormerLogs };
}

/** This node's data directory is older than the position that its peers remember. */
export class FolderBehind extends Error {
  override readonly name = 'FolderBehind';
}

export interface PeerLogTrackerOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly node: string;
  readonly region: Pick<RegionConfig, 'nodes'>;
  /** This node's own durable position. */
  readonly ownPosition: () => NodePosition;
  readonly peers: Pick<Peers, 'send' | 'flush'>;
  /** Called when this node has been rolled back, and must not continue with its data directory. */
  readonly onRolledBack: (error: FolderBehind) => void;
  /** Called when a peer may have dropped the messages sent to it so far. */
  readonly onMessagesLost: () => void;
}

export class PeerLogTracker {
  readonly #options: PeerLogTrackerOptions;
  readonly #peerRecords: Map<string, PeerRecord>;
  readonly #rolledBackNodes = new Set<string>();
  readonly #timers: readonly Timer[];
  readonly #processId = randomName();
  /** The process ID and sequence number of each node's latest report. */
  readonly #latestReports = new Map<string, Pick<PositionReport, 'run' | 'number'>>();
  #sequence = 0;
  #reportedPosition = -1;
  #hasUnsavedChanges = false;
  #isSaveQueued = false;
  #lastSave: Promise<void> = Promise.resolve();

  private constructor(options: PeerLogTrackerOptions, lastKnown: Map<string, PeerRecord>) {
    this.#options = options;
    this.#peerRecords = lastKnown;
    this.#timers = [
      options.clock.every(reportIntervalMs, () => {
        if (options.ownPosition().position !== this.#reportedPosition) this.reportToAll();
      }),
      options.clock.every(saveIntervalMs, () => {
        this.#save();
        // The periodic report also corrects a peer that ignores this node by mistake and has not
        // said so.
        this.reportToAll();
      }),
    ];
  }

  static async open(options: PeerLogTrackerOptions): Promise<PeerLogTracker> {
    const bytes = await readWhole(options.disk, peerLogsFileName);
    // If the file is damaged, start empty: the other nodes still know the positions.
    const savedRecords =
      bytes && (openJson(peerLogsFileKind, bytes, peerLogsFileName) as [string, PeerRecord][]);
    const tracker = new PeerLogTracker(options, new Map(savedRecords));
    // Nothing has been sent yet on the connections that are already open, so this report goes
    // first.
    tracker.reportToAll();
    options.peers.flush();
    return tracker;
  }

  /** The nodes that have been rolled back, whose messages are ignored. */
  get rolledBackNodes(): readonly string[] {
    return [...this.#rolledBackNodes];
  }

  /** Call this on a new connection to a node, so that the report precedes all other messages. */
  onConnected(node: string): void {
    this.#reportTo(node);
    this.#options.peers.flush();
  }

  /**
   * Marks nodes as permanently lost. They are ignored if they ever return with their current logs.
   */
  async markLost(nodes: readonly string[]): Promise<void> {
    for (const node of nodes) {
      const lastKnown = this.#peerRecords.get(node);
      // The node may have been marked already, because this is called once per group. Marking it
      // again would eventually push its log out of the bounded list of former logs.
      if (lastKnown === undefined || lastKnown.log === '') continue;
      const { log, former: formerLogs } = lastKnown;
      this.#peerRecords.set(node, {
        ...lastKnown,
        log: '',
        former: [...formerLogs, log].slice(-formerLogsMax),
      });
      this.#hasUnsavedChanges = true;
    }
    this.#save();
    await this.#lastSave;
  }

  /** Reports this node's position to all other nodes. */
  reportToAll(): void {
    const { region, node, ownPosition } = this.#options;
    this.#reportedPosition = ownPosition().position;
    for (const { id } of region.nodes) if (id !== node) this.#reportTo(id);
  }

  get #currentPosition(): ReportedPosition {
    return { run: this.#processId, ...this.#options.ownPosition() };
  }

  #reportTo(node: string): void {
    this.#sequence += 1;
    const isPeerIgnored = this.#rolledBackNodes.has(node);
    const report: PositionReport = {
      known: this.#peerRecords.get(node),
      number: this.#sequence,
      ...this.#currentPosition,
      ...(isPeerIgnored && { isUnheard: isPeerIgnored }),
    };
    this.#options.peers.send(node, logPositionGroup, {
      type: 'question',
      from: JSON.stringify(report),
      number: 0,
    });
  }

  /**
   * Consumes position reports. Returns whether the message should be delivered to this node's
   * replicas.
   */
  shouldDeliver(node: string, group: number, message: GroupMessage): boolean {
    if (group !== logPositionGroup) return !this.#rolledBackNodes.has(node);
    if (message.type === 'question') this.#receive(node, parseReport(message.from));
    return false;
  }

  /**
   * Whether a later report has arrived already. An old connection may deliver data after a new one
   * has opened.
   */
  #isStale(node: string, { run: processId, number: sequence }: PositionReport): boolean {
    const latestReport = this.#latestReports.get(node);
    if (latestReport?.run === processId && (sequence ?? Infinity) < (latestReport.number ?? 0))
      return true;
    this.#latestReports.set(node, { run: processId, number: sequence });
    return false;
  }

  #receive(node: string, report: PositionReport): void {
    if (this.#isStale(node, report)) return;
    const { node: self, onRolledBack } = this.#options;
    if (isRolledBack(this.#currentPosition, report.known)) {
      onRolledBack(
        new FolderBehind(
          `${node} has seen ${self} at a later log position than its folder contains: it was ` +
            'restored from an older copy, or its disk lost synced writes',
        ),
      );
    } else if (report.isUnheard === true) {
      // The peer is ignoring this node, because it mistook an old report, such as one from an
      // exited process, for a current one.
      this.#reportTo(node);
      this.#options.onMessagesLost();
    }
    const lastKnown = this.#peerRecords.get(node);
    if (isRolledBack(report, lastKnown)) {
      this.#rolledBackNodes.add(node);
      this.#reportTo(node);
      return;
    }
    this.#rolledBackNodes.delete(node);
    this.#peerRecords.set(node, updatePeerRecord(report, lastKnown));
    this.#hasUnsavedChanges = true;
  }

  /** At most one save waits, so that a slow disk builds up no queue. */
  #save(): void {
    if (!this.#hasUnsavedChanges || this.#isSaveQueued) return;
    this.#isSaveQueued = true;
    const { disk } = this.#options;
    this.#lastSave = this.#lastSave
      .then(() => {
        this.#isSaveQueued = false;
        this.#hasUnsavedChanges = false;
        const bytes = sealJson(peerLogsFileKind, [...this.#peerRecords]);
        return replaceFile(disk, peerLogsFileName, bytes);
      })
      .then(() => disk.syncFolder())
      // Ignore the error: if the disk rejects writes, the node's log reports that.
      .catch(() => undefined);
  }

  async close(): Promise<void> {
    for (const timer of this.#timers) timer.cancel();
    this.#save();
    await this.#lastSave;
  }
}
