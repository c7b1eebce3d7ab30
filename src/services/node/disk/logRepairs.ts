/**
 * Repairs damaged log records in place. A damaged replica is normally quarantined (stopped) and
 * then rebuilt by its group, but that is impossible if other members are damaged too. The rules are
 * in src/protocol/logRepair.ts.
 *
 * A damaged record is identified by its fingerprint: its position, group, kind, slot, size and
 * possible checksums. Intact copies come from this node's own log, the archive and the other nodes.
 * The copies are written only when the node restarts, so that a group never leaves quarantine
 * without a running replica.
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
 * The delay before copies are first requested. By then a group with a healthy majority has replaced
 * the damaged replica, which needs no restart.
 */
const initialBackoffMs = 3_000;
/** Each request makes every peer read its log, so the backoff doubles up to this limit. */
const backoffMsMax = 30_000;
/** The most records that one request asks for. */
const recordsMax = 128;

const countSchema = z.number().int().nonnegative();
const fingerprintSchema = z.object({
  position: countSchema,
  group: countSchema,
  kind: countSchema,
  slot: countSchema,
  bytes: countSchema,
  sums: z.array(countSchema).readonly(),
});
const messageSchema = z.union([
  z.object({ wanted: z.array(fingerprintSchema).max(recordsMax) }),
  z.object({ position: countSchema, base64: z.string() }),
]);
type Message = z.infer<typeof messageSchema>;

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
  readonly #peersBeingAnswered = new Set<string>();
  #nextRequestMs: number;
  #backoffMs = initialBackoffMs;
  #requestCount = 0;
  #isRestarting = false;

  constructor(options: LogRepairsOptions) {
    this.#options = options;
    this.#nextRequestMs =
      options.restart === undefined ? Infinity : options.clock.nowMs() + initialBackoffMs;
    this.topic = new Topic('logRepairs', messageSchema, options.send, (message, node) => {
      if ('wanted' in message) this.#answer(message.wanted, node).catch(ignoreError);
      else this.#receive(message.position, Buffer.from(message.base64, 'base64'));
    });
  }

  tick(): void {
    const { log, clock, restart } = this.#options;
    if (log.mode !== 'quarantined' || this.#isRestarting || clock.nowMs() < this.#nextRequestMs)
      return;
    // Restart only when the next request is due, so that one restart repairs all groups whose
    // copies have arrived by then.
    if (this.#repairableGroups().length > 0) {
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
   * Returns the repair state of each group, after ending the repair of groups that were dropped or
   * rebuilt meanwhile. The log no longer lists their damage.
   */
  #refreshGroups(): readonly (readonly [number, repair.State<Uint8Array>])[] {
    const damaged = new Set(this.#options.log.damage.map(({ group }) => group));
    for (const [group, state] of this.#groups)
      if (!damaged.has(group)) this.#groups.set(group, repair.retire(state).state);
    return [...this.#groups];
  }

  #repairableGroups(): readonly number[] {
    return this.#refreshGroups().flatMap(([group, state]) =>
      repair.isComplete(state) ? group : [],
    );
  }

  /**
   * Reads the fingerprints of the corrupt records. Torn records, which may never have been written
   * completely, are handled by src/services/node/hosting/doubtTracker.ts instead.
   */
  async #readDamage(): Promise<void> {
    const { log } = this.#options;
    const damage = log.damage.filter(({ reason }) => reason === 'corrupt');
    const salvaged = await log.salvage.salvageDamaged(damage);
    const fingerprints = new Map(
      salvaged.map((record) => [record.fingerprint.position, record.fingerprint]),
    );
    const byGroup = new Map<number, Map<number, readonly number[]>>();
    for (const { position, group } of damage) {
      if (group === undefined) continue;
      const groupDamage = byGroup.get(group) ?? new Map<number, readonly number[]>();
      byGroup.set(group, groupDamage.set(position, fingerprints.get(position)?.sums ?? []));
    }
    for (const [group, damaged] of byGroup) this.#groups.set(group, repair.init(damaged));
    this.#fingerprints = fingerprints;
    for (const record of salvaged)
      if (record.body) this.#receive(record.fingerprint.position, record.body);
  }

  /**
   * The records to request next. If there are too many, the requests rotate through them, so that
   * records that no peer has do not starve the others.
   */
  #nextRecordsToRequest(): Fingerprint[] {
    const missingRecords = this.#refreshGroups().flatMap(([, { damaged, found: foundCopies }]) =>
      [...damaged.keys()].flatMap((position) =>
        foundCopies.has(position) ? [] : (this.#fingerprints?.get(position) ?? []),
      ),
    );
    const first =
      missingRecords.length > recordsMax
        ? (this.#requestCount++ * recordsMax) % missingRecords.length
        : 0;
    return missingRecords.slice(first, first + recordsMax);
  }

  async #requestCopies(): Promise<void> {
    if (this.#fingerprints === undefined) await this.#readDamage();
    const wanted = this.#nextRecordsToRequest();
    if (wanted.length === 0) return;
    for (const node of this.#options.peers) this.topic.send(node, { wanted });
    // Not awaited: an archive that hangs must not hold up the next request to the peers.
    this.#searchArchive(wanted).catch(ignoreError);
  }

  async #searchLog(wanted: readonly Fingerprint[]): Promise<readonly RecordSearch[]> {
    const searches = wanted.map((fingerprint) => new RecordSearch(fingerprint));
    await this.#options.log.salvage.forEachIntact(
      new Set(wanted.map(({ group }) => group)),
      (entry) => {
        for (const search of searches)
          if (search.wanted.group === entry.group) search.addRecord(entry);
      },
    );
    return searches;
  }

  /**
   * Tries to rebuild the records from two sources. The archive has the commands that peers have
   * truncated, and this node's own log has the ballots.
   */
  async #searchArchive(wanted: readonly Fingerprint[]): Promise<void> {
    const { archive } = this.#options;
    for (const search of await this.#searchLog(wanted)) {
      // The archive may hold only some of the slots, or none.
      if (archive !== undefined) await addArchivedCommands(search, archive).catch(() => undefined);
      const body = search.result();
      if (body !== undefined) this.#receive(search.wanted.position, body);
    }
  }

  async #answer(wanted: readonly Fingerprint[], node: string): Promise<void> {
    if (this.#peersBeingAnswered.has(node)) return;
    this.#peersBeingAnswered.add(node);
    const searches = await this.#searchLog(wanted).finally(() =>
      this.#peersBeingAnswered.delete(node),
    );
    for (const search of searches) {
      const body = search.result();
      const { position } = search.wanted;
      if (body) this.topic.send(node, { position, base64: Buffer.from(body).toString('base64') });
    }
  }

  #receive(position: number, body: Uint8Array): void {
    const damagedRecord = this.#fingerprints?.get(position);
    if (damagedRecord?.bytes !== recordBytes(body.length)) return;
    const copy = { body, sum: checksum(body) };
    const step = repair.receive(this.#groups.get(damagedRecord.group)!, { position, copy });
    if (step !== undefined) this.#groups.set(damagedRecord.group, step.state);
  }

  /**
   * Writes the copies to the log. Call it only when nothing else uses the log any more, just before
   * closing it.
   */
  async writeCopies(): Promise<void> {
    const { log } = this.#options;
    for (const group of log.mode === 'quarantined' ? this.#repairableGroups() : []) {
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

async function addArchivedCommands(search: RecordSearch, archive: Archive): Promise<void> {
  const { group, slot } = search.wanted;
  if (search.firstSlot > slot) return;
  const first = Math.max(search.firstSlot, await archive.firstListedSlot(group));
  for await (const entry of archive.entries(group, first, slot)) {
    const command = decodeArchivedCommand(entry);
    if (command !== undefined) search.addCommand(entry.slot, command);
  }
}
