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
import { Malformed } from '../../../world/bytes.ts';
import type { Clock, Timer } from '../../../world/clock.ts';
import type { Disk } from '../../../world/disk.ts';
import { randomName } from '../../../world/random.ts';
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

const place = z.object({
  log: z.string(),
  position: z.number(),
  starts: z.number(),
  /**
   * A random ID of the process. Two processes with the same start count run on different copies of
   * a directory.
   */
  run: z.string(),
});
type Place = Readonly<z.infer<typeof place>>;

const peerRecordSchema = place.extend({
  /** The names of the node's previous logs, oldest first. */
  former: z.array(z.string()).readonly(),
});
type Known = Readonly<z.infer<typeof peerRecordSchema>>;

/**
 * The report that a node sends to a peer: its own position, and in `known` the peer's last known
 * position.
 */
const toldSchema = place.extend({
  known: peerRecordSchema.optional(),
  /**
   * A sequence number within the process, since reports on successive connections may arrive in any
   * order.
   */
  number: z.number().optional(),
  /** The sender considers the receiver rolled back, and drops its messages. */
  isUnheard: z.boolean().optional(),
});
type Told = Readonly<z.infer<typeof toldSchema>>;

function readTold(json: string): Told {
  try {
    return toldSchema.parse(JSON.parse(json));
  } catch {
    throw new Malformed('invalid log position');
  }
}

/** A reserved group number. Earlier versions ignore messages for it. */
const aboutLogs = 2 ** 32 + 2;
const tellMs = 250;
/**
 * The interval between saves. A killed process loses what it learned since the last save, but other
 * nodes know that too.
 */
const keepMs = 5_000;
const formerMax = 100;
export const otherLogsName = 'other-logs';
export const otherLogsKind: FileKind = { magic: 'triadoth', format: 1 };

/** Whether a node at position `now` has lost state that it had reported earlier. */
export function isBehind(now: Place, known: Known | undefined): boolean {
  if (known === undefined) return false;
  if (known.log !== now.log) return known.former.includes(now.log);
  if (now.starts === known.starts && now.run !== known.run) return true;
  return now.starts < known.starts || now.position < known.position;
}

/** Updates the record of a node with its newly reported position. */
export function learned({ log, position, starts, run }: Place, known: Known | undefined): Known {
  const former = known?.former ?? [];
  const isNew = known !== undefined && known.log !== log;
  const all = isNew ? [...former, known.log].slice(-formerMax) : former;
  return { log, position, starts, run, former: all };
}

/** This node's data directory is older than the position that its peers remember. */
export class FolderBehind extends Error {
  override readonly name = 'FolderBehind';
}

export interface OtherLogsOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly node: string;
  readonly region: Pick<RegionConfig, 'nodes'>;
  /** This node's own durable position. */
  readonly own: () => NodePosition;
  readonly peers: Pick<Peers, 'send' | 'flush'>;
  /** Called when this node has been rolled back, and must not continue with its data directory. */
  readonly behind: (error: FolderBehind) => void;
  /** Called when a peer may have dropped the messages sent to it so far. */
  readonly mayHaveLost: () => void;
}

export class OtherLogs {
  readonly #o: OtherLogsOptions;
  readonly #known: Map<string, Known>;
  readonly #behind = new Set<string>();
  readonly #timers: readonly Timer[];
  readonly #run = randomName();
  /** The process ID and sequence number of each node's latest report. */
  readonly #heard = new Map<string, Pick<Told, 'run' | 'number'>>();
  #number = 0;
  #told = -1;
  #changed = false;
  #writing: Promise<void> = Promise.resolve();

  private constructor(o: OtherLogsOptions, known: Map<string, Known>) {
    this.#o = o;
    this.#known = known;
    this.#timers = [
      o.clock.every(tellMs, () => {
        if (o.own().position !== this.#told) this.tell();
      }),
      o.clock.every(keepMs, () => {
        this.#keep();
        // This also clears a node that is ignored by mistake and was never informed of it.
        this.tell();
      }),
    ];
  }

  static async open(o: OtherLogsOptions): Promise<OtherLogs> {
    const bytes = await readWhole(o.disk, otherLogsName);
    // If the file is damaged, start empty: the other nodes still know the positions.
    const kept = bytes && (openJson(otherLogsKind, bytes, otherLogsName) as [string, Known][]);
    const others = new OtherLogs(o, new Map(kept));
    // Nothing has been sent yet on the connections that are already open, so this report goes
    // first.
    others.tell();
    o.peers.flush();
    return others;
  }

  /** The nodes that have been rolled back, whose messages are ignored. */
  get behind(): readonly string[] {
    return [...this.#behind];
  }

  /** Call this on a new connection to a node, so that the report precedes all other messages. */
  meet(node: string): void {
    this.#tell(node);
    this.#o.peers.flush();
  }

  /**
   * Marks nodes as permanently lost. They are ignored if they ever return with their current logs.
   */
  async giveUp(nodes: readonly string[]): Promise<void> {
    for (const node of nodes) {
      const known = this.#known.get(node);
      // This is called once per group. Repeating it would push the log out of the bounded list of
      // former logs.
      if (known === undefined || known.log === '') continue;
      const { log, former } = known;
      this.#known.set(node, { ...known, log: '', former: [...former, log].slice(-formerMax) });
      this.#changed = true;
    }
    this.#keep();
    await this.#writing;
  }

  /** Reports this node's position to all other nodes. */
  tell(): void {
    const { region, node, own } = this.#o;
    this.#told = own().position;
    for (const { id } of region.nodes) if (id !== node) this.#tell(id);
  }

  get #place(): Place {
    return { run: this.#run, ...this.#o.own() };
  }

  #tell(node: string): void {
    this.#number += 1;
    const isUnheard = this.#behind.has(node);
    const told: Told = {
      known: this.#known.get(node),
      number: this.#number,
      ...this.#place,
      ...(isUnheard && { isUnheard }),
    };
    this.#o.peers.send(node, aboutLogs, {
      type: 'question',
      from: JSON.stringify(told),
      number: 0,
    });
  }

  /**
   * Consumes position reports. Returns whether the message should be delivered to this node's
   * replicas.
   */
  hears(node: string, group: number, message: GroupMessage): boolean {
    if (group !== aboutLogs) return !this.#behind.has(node);
    if (message.type === 'question') this.#receive(node, readTold(message.from));
    return false;
  }

  /**
   * Whether a later report has arrived already. An old connection may deliver data after a new one
   * has opened.
   */
  #isOvertaken(node: string, { run, number }: Told): boolean {
    const last = this.#heard.get(node);
    if (last?.run === run && (number ?? Infinity) < (last.number ?? 0)) return true;
    this.#heard.set(node, { run, number });
    return false;
  }

  #receive(node: string, told: Told): void {
    if (this.#isOvertaken(node, told)) return;
    const { node: self, behind } = this.#o;
    if (isBehind(this.#place, told.known)) {
      behind(
        new FolderBehind(
          `${node} has seen ${self} at a later log position than its folder contains: it was ` +
            'restored from an older copy, or its disk lost synced writes',
        ),
      );
    } else if (told.isUnheard === true) {
      // The peer mistook an old report, such as one from an exited process, for a current one.
      this.#tell(node);
      this.#o.mayHaveLost();
    }
    const known = this.#known.get(node);
    if (isBehind(told, known)) {
      this.#behind.add(node);
      this.#tell(node);
      return;
    }
    this.#behind.delete(node);
    this.#known.set(node, learned(told, known));
    this.#changed = true;
  }

  #keep(): void {
    if (!this.#changed) return;
    this.#changed = false;
    const { disk } = this.#o;
    const bytes = sealJson(otherLogsKind, [...this.#known]);
    this.#writing = this.#writing
      .then(() => replaceFile(disk, otherLogsName, bytes))
      .then(() => disk.syncFolder())
      // The log reports a disk that rejects writes.
      .catch(() => undefined);
  }

  async close(): Promise<void> {
    for (const timer of this.#timers) timer.cancel();
    this.#keep();
    await this.#writing;
  }
}
