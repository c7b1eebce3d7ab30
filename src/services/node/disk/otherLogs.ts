/**
 * How far each node of the region was the last time it told, kept by all the others. A node's folder
 * that is brought back from an older copy has forgotten what it promised and acknowledged, and cannot
 * know it; they can. What must hold: a node that is behind what it told is not heard by whoever
 * knows, so that no majority counts it; it is told, and takes no part any more. A node that was wiped
 * begins another log, and is none of these.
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

/** A log has a name that no other has, and positions that only grow. */
export interface LogPosition {
  readonly log: string;
  readonly position: number;
}

/** Where a node is. The last start tells an old copy even where little was written after it. */
export interface NodePosition extends LogPosition {
  readonly starts: number;
}

const place = z.object({
  log: z.string(),
  position: z.number(),
  starts: z.number(),
  /** A process has a name of its own: two that are the same start of a folder are no one node. */
  run: z.string(),
});
type Place = Readonly<z.infer<typeof place>>;

const known = place.extend({
  /** Logs that the node had before, the newest last. */
  former: z.array(z.string()).readonly(),
});
type Known = Readonly<z.infer<typeof known>>;

/** What a node tells another one: where it is, and where that one was when it was heard last. */
const toldSchema = place.extend({
  known: known.optional(),
  /** Of what a process tells: links that take turns bring it in any order. */
  number: z.number().optional(),
  /** The other one is taken for one that has forgotten something: what it sends is dropped. */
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

/** No group has this number: a node that does not know of it takes no notice. */
const aboutLogs = 2 ** 32 + 2;
const tellMs = 250;
/** What a killed process had heard since it last wrote is lost; others have heard it, too. */
const keepMs = 5_000;
const formerMax = 100;
export const otherLogsName = 'other-logs';
export const otherLogsKind: FileKind = { magic: 'triadoth', format: 1 };

/** Whether a node that is at `now` has forgotten something of what was known of it. */
export function isBehind(now: Place, known: Known | undefined): boolean {
  if (known === undefined) return false;
  if (known.log !== now.log) return known.former.includes(now.log);
  if (now.starts === known.starts && now.run !== known.run) return true;
  return now.starts < known.starts || now.position < known.position;
}

/** What is known of a node once it told where it is. */
export function learned({ log, position, starts, run }: Place, known: Known | undefined): Known {
  const former = known?.former ?? [];
  const isNew = known !== undefined && known.log !== log;
  const all = isNew ? [...former, known.log].slice(-formerMax) : former;
  return { log, position, starts, run, former: all };
}

/** This node's own folder is older than what others have heard of it. */
export class FolderBehind extends Error {
  override readonly name = 'FolderBehind';
}

export interface OtherLogsOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly node: string;
  readonly region: Pick<RegionConfig, 'nodes'>;
  /** How far this node's own log is durable. */
  readonly own: () => NodePosition;
  readonly peers: Pick<Peers, 'send' | 'flush'>;
  /** This node must not go on with the folder that it has. */
  readonly behind: (error: FolderBehind) => void;
  /** What was sent to another node until now may have been dropped there. */
  readonly mayHaveLost: () => void;
}

export class OtherLogs {
  readonly #o: OtherLogsOptions;
  readonly #known: Map<string, Known>;
  readonly #behind = new Set<string>();
  readonly #timers: readonly Timer[];
  readonly #run = randomName();
  /** What each node told last. */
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
        // Whoever is not heard by mistake, and was not told so, is heard again after this.
        this.tell();
      }),
    ];
  }

  static async open(o: OtherLogsOptions): Promise<OtherLogs> {
    const bytes = await readWhole(o.disk, otherLogsName);
    // Where it is damaged the others still know, and are asked by meeting them.
    const kept = bytes && (openJson(otherLogsKind, bytes, otherLogsName) as [string, Known][]);
    const others = new OtherLogs(o, new Map(kept));
    // Links that were made by now have carried nothing yet.
    others.tell();
    o.peers.flush();
    return others;
  }

  /** The nodes that are not heard, since they have forgotten what they told. */
  get behind(): readonly string[] {
    return [...this.#behind];
  }

  /** A link to a node was made: this goes over it before anything else does. */
  meet(node: string): void {
    this.#tell(node);
    this.#o.peers.flush();
  }

  /** These nodes are lost for good: with the logs that they had they are not heard again. */
  async giveUp(nodes: readonly string[]): Promise<void> {
    for (const node of nodes) {
      const known = this.#known.get(node);
      // It is said for each group: again and again it would push that log out of the former ones.
      if (known === undefined || known.log === '') continue;
      const { log, former } = known;
      this.#known.set(node, { ...known, log: '', former: [...former, log].slice(-formerMax) });
      this.#changed = true;
    }
    this.#keep();
    await this.#writing;
  }

  /** The log has grown. */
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

  /** Whether a message of another node is for the replicas here. */
  hears(node: string, group: number, message: GroupMessage): boolean {
    if (group !== aboutLogs) return !this.#behind.has(node);
    if (message.type === 'question') this.#receive(node, readTold(message.from));
    return false;
  }

  /** Whether it told more since: of an older link the rest may come after a newer one's beginning. */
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
      // It took something old for news, as of a process that has ended.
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
      // A disk that takes nothing now is the log's to tell.
      .catch(() => undefined);
  }

  async close(): Promise<void> {
    for (const timer of this.#timers) timer.cancel();
    this.#keep();
    await this.#writing;
  }
}
