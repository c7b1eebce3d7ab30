/**
 * Repairs damaged log records of groups that cannot rebuild this replica, because other members are
 * damaged too. The rules are in src/protocol/logRepair.ts. Intact copies of the records come from
 * this node's own log, the archive and the other nodes. The copies are written only when the node
 * restarts, so that a group never leaves quarantine without a running replica.
 */
import { z } from 'zod/v3';
import * as repair from '../../../protocol/logRepair.ts';
import type { Archive } from '../../../storage/archive/archive.ts';
import type { LogFile } from '../../../storage/log/logFile.ts';
import type { Fingerprint } from '../../../storage/log/logSalvage.ts';
import { checksum, recordBytes } from '../../../storage/log/record.ts';
import type { Clock } from '../../../platform/clock.ts';
import { RecordSearch } from '../../replica/recordSearch.ts';
import { decodeArchivedCommand } from '../archiving/archivedCommand.ts';
import { Topic } from '../links/topic.ts';
import type { Send } from '../links/topic.ts';

/**
 * The delay before the first request. By then a group with a healthy majority has replaced the
 * damaged replica, which needs no restart.
 */
const initialBackoffMs = 3_000;
/** Each request makes every peer read its log, so the backoff doubles up to this limit. */
const backoffMsMax = 30_000;
/** The most records that one request asks for. */
const recordsMax = 128;

const count = z.number().int().nonnegative();
const fingerprint = z.object({
  position: count,
  group: count,
  kind: count,
  slot: count,
  bytes: count,
  sums: z.array(count).readonly(),
});
const messages = z.union([
  z.object({ wanted: z.array(fingerprint).max(recordsMax) }),
  z.object({ position: count, base64: z.string() }),
]);
type Message = z.infer<typeof messages>;

/** Errors are ignored, because the next request asks for the same records again. */
const ignoreError = (): void => undefined;

export interface LogRepairsOptions {
  readonly log: Pick<LogFile, 'damage' | 'salvage' | 'repair' | 'mode'>;
  readonly clock: Pick<Clock, 'nowMs'>;
  readonly peers: readonly string[];
  readonly send: Send;
  readonly archive: Archive | undefined;
  readonly restart: ((reason: string) => void) | undefined;
}

export class LogRepairs {
  readonly topic: Topic<Message>;
  readonly #options: LogRepairsOptions;
  /**
   * The fingerprints of the damaged records, by log position. Undefined until those records have
   * been read.
   */
  #fingerprints: ReadonlyMap<number, Fingerprint> | undefined;
  readonly #groups = new Map<number, repair.State<Uint8Array>>();
  /** The peers whose requests are being answered. */
  readonly #answering = new Set<string>();
  #nextRequestMs: number;
  #backoffMs = initialBackoffMs;
  #requestCount = 0;
  #isRestarting = false;

  constructor(options: LogRepairsOptions) {
    this.#options = options;
    this.#nextRequestMs =
      options.restart === undefined ? Infinity : options.clock.nowMs() + initialBackoffMs;
    this.topic = new Topic('logRepairs', messages, options.send, (message, node) => {
      if ('wanted' in message) this.#answer(message.wanted, node).catch(ignoreError);
      else this.#receive(message.position, Buffer.from(message.base64, 'base64'));
    });
  }

  tick(): void {
    const { log, clock, restart } = this.#options;
    if (log.mode !== 'quarantined' || this.#isRestarting || clock.nowMs() < this.#nextRequestMs)
      return;
    // Waiting until the next request is due lets one restart serve all groups.
    if (this.#repairable().length > 0) {
      this.#isRestarting = true;
      return restart?.('copies of damaged log records were found');
    }
    this.#nextRequestMs = Infinity;
    const backOff = (): void => {
      this.#nextRequestMs = clock.nowMs() + this.#backoffMs;
      this.#backoffMs = Math.min(backoffMsMax, 2 * this.#backoffMs);
    };
    this.#requestCopies().then(backOff, backOff);
  }

  /**
   * The repair state of each group. Retires the groups that were dropped or rebuilt meanwhile,
   * whose damage the log no longer lists.
   */
  #refreshGroups(): readonly (readonly [number, repair.State<Uint8Array>])[] {
    const damaged = new Set(this.#options.log.damage.map(({ group }) => group));
    for (const [group, state] of this.#groups)
      if (!damaged.has(group)) this.#groups.set(group, repair.retire(state).state);
    return [...this.#groups];
  }

  #repairable(): readonly number[] {
    return this.#refreshGroups().flatMap(([group, state]) =>
      repair.isComplete(state) ? group : [],
    );
  }

  /**
   * Reads the corrupt records. Torn records may never have been written completely, and are left to
   * src/services/node/hosting/doubtTracker.ts.
   */
  async #readDamage(): Promise<void> {
    const { log } = this.#options;
    const damage = log.damage.filter(({ reason }) => reason === 'corrupt');
    const salvaged = await log.salvage.salvageDamaged(damage);
    const all = new Map(salvaged.map((one) => [one.fingerprint.position, one.fingerprint]));
    const byGroup = new Map<number, Map<number, readonly number[]>>();
    for (const { position, group } of damage) {
      if (group === undefined) continue;
      const groupDamage = byGroup.get(group) ?? new Map<number, readonly number[]>();
      byGroup.set(group, groupDamage.set(position, all.get(position)?.sums ?? []));
    }
    for (const [group, damaged] of byGroup) this.#groups.set(group, repair.init(damaged));
    this.#fingerprints = all;
    for (const one of salvaged) if (one.body) this.#receive(one.fingerprint.position, one.body);
  }

  /**
   * The records to request next. If there are too many, the requests rotate through them, so that
   * records that no peer has do not starve the others.
   */
  #nextWanted(): Fingerprint[] {
    const all = this.#refreshGroups().flatMap(([, { damaged, found }]) =>
      [...damaged.keys()].flatMap((at) =>
        found.has(at) ? [] : (this.#fingerprints?.get(at) ?? []),
      ),
    );
    const first = all.length > recordsMax ? (this.#requestCount++ * recordsMax) % all.length : 0;
    return all.slice(first, first + recordsMax);
  }

  async #requestCopies(): Promise<void> {
    if (this.#fingerprints === undefined) await this.#readDamage();
    const wanted = this.#nextWanted();
    if (wanted.length === 0) return;
    for (const node of this.#options.peers) this.topic.send(node, { wanted });
    // Not awaited: an archive that hangs must not hold up the next request to the peers.
    this.#searchArchive(wanted).catch(ignoreError);
  }

  async #searchLog(wanted: readonly Fingerprint[]): Promise<readonly RecordSearch[]> {
    const searches = wanted.map((one) => new RecordSearch(one));
    await this.#options.log.salvage.forEachIntact(
      new Set(wanted.map(({ group }) => group)),
      (entry) => {
        for (const search of searches)
          if (search.wanted.group === entry.group) search.addRecord(entry);
      },
    );
    return searches;
  }

  /** The archive has the commands that peers have truncated, and this node's own log has the ballots. */
  async #searchArchive(wanted: readonly Fingerprint[]): Promise<void> {
    const { archive } = this.#options;
    for (const search of await this.#searchLog(wanted)) {
      // The archive may hold only some of the slots, or none.
      if (archive !== undefined) await addArchived(search, archive).catch(() => undefined);
      const body = search.result();
      if (body !== undefined) this.#receive(search.wanted.position, body);
    }
  }

  async #answer(wanted: readonly Fingerprint[], node: string): Promise<void> {
    if (this.#answering.has(node)) return;
    this.#answering.add(node);
    const searches = await this.#searchLog(wanted).finally(() => this.#answering.delete(node));
    for (const search of searches) {
      const body = search.result();
      const { position } = search.wanted;
      if (body) this.topic.send(node, { position, base64: Buffer.from(body).toString('base64') });
    }
  }

  #receive(position: number, body: Uint8Array): void {
    const wanted = this.#fingerprints?.get(position);
    if (wanted?.bytes !== recordBytes(body.length)) return;
    const copy = { body, sum: checksum(body) };
    const step = repair.receive(this.#groups.get(wanted.group)!, { position, copy });
    if (step !== undefined) this.#groups.set(wanted.group, step.state);
  }

  /** Writes the copies to the log. Call it only when nothing else uses the log any more, just before closing it. */
  async write(): Promise<void> {
    const { log } = this.#options;
    for (const group of log.mode === 'quarantined' ? this.#repairable() : []) {
      for (const position of this.#groups.get(group)!.damaged.keys()) {
        const step = repair.patch(new Map(this.#refreshGroups()).get(group)!, { position });
        if (step === undefined) break;
        const { state, outputs } = step;
        const { kind, slot } = this.#fingerprints!.get(position)!;
        for (const { copy } of outputs) await log.repair(position, { group, kind, slot, ...copy });
        this.#groups.set(group, state);
      }
    }
  }
}

async function addArchived(search: RecordSearch, archive: Archive): Promise<void> {
  const { group, slot } = search.wanted;
  if (search.firstSlot > slot) return;
  const first = Math.max(search.firstSlot, await archive.firstListedSlot(group));
  for await (const entry of archive.entries(group, first, slot)) {
    const command = decodeArchivedCommand(entry);
    if (command !== undefined) search.addCommand(entry.slot, command);
  }
}
