/**
 * The records that a group stores alongside an item of a global table: the item's stamp (the time
 * and region of its last write), a mark for each region that may lack that write, and this region's
 * Paxos promise and accepted proposal.
 *
 * Invariants:
 * - Each record has its item's key hash, as if in another table, so that splits, replica copies and
 *   the archive include it.
 * - A stamp is valid only for the item text that it was written with.
 *
 * Dropping a tombstone is unsafe even when all replicas have it: a delayed copy could resurrect the
 * item, and a region with a slow clock could lose its next write. Collection would need a
 * cross-region fence and a minimum timestamp per group.
 */
import { crc32 } from 'node:zlib';
import { z } from 'zod/v3';
import type { Indexing, GlobalTableInfo } from '../../item/indexes.ts';
import { expire, init as unwritten, write } from '../../protocol/globalTable.ts';
import { init, learned } from '../../protocol/strongTable.ts';
import type { State, Vote } from '../../protocol/strongTable.ts';
import type { KeyValue } from '../../protocol/replication/commandLog.ts';
import { keyInTable, tablePrefixOf } from '../../storage/placement.ts';
import { valueBytesMax } from '../requests/requestLimits.ts';

/** How many of its latest writers an item of a strongly consistent table remembers. */
export const writersMax = 16;

export const copySchema = z.object({
  time: z.number().int().safe(),
  /** A region's name, plus one character that marks an expiry. */
  region: z.string().max(65),
  value: z.string().max(valueBytesMax).nullable(),
  /**
   * The IDs of the latest writes, newest first. A proposer that got no response uses them to find
   * out whether its write was chosen.
   */
  writers: z.array(z.string().max(32)).max(writersMax).optional(),
});

export type ItemCopy = z.infer<typeof copySchema>;
export type CopyVote = Vote<ItemCopy>;

/** A region's reply to a proposer. `done` means that the proposal was accepted. */
export type VoteReply =
  | { readonly is: 'vote'; readonly vote: CopyVote }
  | { readonly is: 'refused'; readonly promised: number }
  | { readonly is: 'done' };

type ReadKey = (key: string) => string | null;

/**
 * Derives the pseudo table IDs under which a table's stamps, promises and accepted proposals are
 * stored. Real table IDs are hexadecimal, so none starts with these letters.
 */
export function companionTableIds(
  tableId: string,
): Record<'stamps' | 'promised' | 'accepted', string> {
  const rest = tableId.slice(1);
  return { stamps: `s${rest}`, promised: `p${rest}`, accepted: `v${rest}` };
}

/** The part of a key after its table ID, which is the same in all regions. */
export const keySuffix = (key: string): string => key.slice(tablePrefixOf(key).length);

/**
 * The header of every stamp, mark and vote. It repeats the key's suffix in the persisted field
 * `end`, because range reads return values but not keys.
 */
export interface RecordHeader {
  readonly end: string;
  /** The length of the item's text, or 0 if the item is deleted. */
  readonly length: number;
}

interface StampRecord extends RecordHeader, Omit<ItemCopy, 'value'> {
  readonly digest: number;
}

export const parseRecordHeader = (text: string): RecordHeader =>
  JSON.parse(text.split('\n', 1)[0]!) as RecordHeader;

const headerFor = (key: string, value: string | null): RecordHeader => ({
  end: keySuffix(key),
  length: value?.length ?? 0,
});

const digestOf = (value: string | null): number => (value === null ? -1 : crc32(value));

/**
 * The timestamps of copies that have no valid stamp: the item is absent, has changed since it was
 * stamped, or predates the global table. The latest timestamp wins, so any real write beats all
 * three.
 */
const unstampedTimes = { absent: -3, changed: -2, older: -1 };

function readStamp(
  key: string,
  { own: tableId }: GlobalTableInfo,
  read: ReadKey,
): StampRecord | undefined {
  const text = read(keyInTable(key, companionTableIds(tableId).stamps));
  return text === null ? undefined : (JSON.parse(text) as StampRecord);
}

/**
 * Reads an item with its stamp. An item that no longer matches its stamp is damaged, and loses to
 * any other region's copy.
 */
export function readCopy(key: string, replication: GlobalTableInfo, read: ReadKey): ItemCopy {
  const value = read(key);
  const stampRecord = readStamp(key, replication, read);
  if (stampRecord?.digest === digestOf(value)) {
    const { time, region, writers } = stampRecord;
    return { time, region, value, ...(writers && { writers }) };
  }
  if (value === null) return { time: unstampedTimes.absent, region: '', value };
  return {
    time: stampRecord ? unstampedTimes.changed : unstampedTimes.older,
    region: replication.region,
    value,
  };
}

export function stampWrite(
  key: string,
  { own: tableId }: GlobalTableInfo,
  { value, ...stamp }: ItemCopy,
): KeyValue {
  const stampRecord: StampRecord = {
    ...headerFor(key, value),
    ...stamp,
    time: Math.max(0, stamp.time),
    digest: digestOf(value),
  };
  return {
    key: keyInTable(key, companionTableIds(tableId).stamps),
    value: JSON.stringify(stampRecord),
  };
}

/**
 * The marks that record that the other regions may lack this write. `others` holds the table IDs of
 * the replicas in those regions.
 */
export function markWrites(
  key: string,
  others: readonly string[],
  value: string | null,
): readonly KeyValue[] {
  const mark = JSON.stringify(headerFor(key, value));
  return others.map((id) => ({ key: keyInTable(key, id), value: mark }));
}

const none: readonly KeyValue[] = [];

interface ItemWrite {
  readonly indexing: Indexing | undefined;
  readonly value: string | null;
}

/** The stamp and marks that accompany a client's write, in the same log entry. */
export function replicaWrites(
  key: string,
  { indexing, value }: ItemWrite,
  read: ReadKey,
): readonly KeyValue[] {
  if (indexing?.replicas === undefined) return none;
  const { replicas, atMs } = indexing;
  // An item that is older than its global table gets the same default stamp that other regions gave
  // it.
  const before = readStamp(key, replicas, read) ?? { ...unwritten, region: replicas.region };
  const copy =
    replicas.isExpiry === true
      ? expire(before)
      : write(before, { region: replicas.region, now: Math.floor(atMs), value });
  return [stampWrite(key, replicas, copy), ...markWrites(key, replicas.others, value)];
}

/** In a strongly consistent table, a copy's `time` is its version number. */
const versionOf = ({ time }: ItemCopy): number => Math.max(0, time);

export const voteFor = (copy: ItemCopy, ballot = learned): CopyVote => ({
  version: versionOf(copy),
  write: copy,
  ballot,
});

function parseAccepted(text: string): CopyVote {
  const newline = text.indexOf('\n');
  const { ballot, stamp } = JSON.parse(text.slice(0, newline)) as {
    ballot: number;
    stamp: ItemCopy;
  };
  return voteFor({ ...stamp, value: text.slice(newline + 1) || null }, ballot);
}

export function readAcceptorState(
  key: string,
  replication: GlobalTableInfo,
  read: ReadKey,
): State<ItemCopy> {
  const ids = companionTableIds(replication.own);
  const copy = readCopy(key, replication, read);
  const initial = init(copy, versionOf(copy));
  const promised = read(keyInTable(key, ids.promised));
  const accepted = read(keyInTable(key, ids.accepted));
  return {
    promised: promised === null ? initial.promised : Number(promised),
    vote: accepted === null ? initial.vote : parseAccepted(accepted),
  };
}

/** The item follows the header unescaped, so that the largest item still fits. */
function encodeAccepted(key: string, { ballot, write: { value, ...stamp } }: CopyVote): string {
  return `${JSON.stringify({ ...headerFor(key, value), ballot, stamp })}\n${value ?? ''}`;
}

/**
 * The writes that persist a change of the acceptor's state. A learned vote needs no record, because
 * it is the item itself.
 */
export function acceptorWrites(
  key: string,
  { own: tableId }: GlobalTableInfo,
  before: State<ItemCopy>,
  { promised, vote }: State<ItemCopy>,
): readonly KeyValue[] {
  const ids = companionTableIds(tableId);
  const writes: KeyValue[] = [];
  if (promised !== before.promised)
    writes.push({ key: keyInTable(key, ids.promised), value: String(promised) });
  if (vote !== before.vote && (vote.ballot !== learned || before.vote.ballot !== learned)) {
    const value = vote.ballot === learned ? null : encodeAccepted(key, vote);
    writes.push({ key: keyInTable(key, ids.accepted), value });
  }
  return writes;
}
