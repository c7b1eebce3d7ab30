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
import type { Indexing, Replicating } from '../../item/indexes.ts';
import { expire, init as unwritten, write } from '../../protocol/globalTable.ts';
import { init, learned } from '../../protocol/strongTable.ts';
import type { State, Vote } from '../../protocol/strongTable.ts';
import type { KeyValue } from '../../protocol/replication/commandLog.ts';
import { inTable, tablePrefixOf } from '../../storage/placement.ts';
import { valueBytesMax } from '../requests/texts.ts';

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

export type Copy = z.infer<typeof copySchema>;
export type CopyVote = Vote<Copy>;

/** A region's reply to a proposer. `done` means that the proposal was accepted. */
export type Voted =
  | { readonly is: 'vote'; readonly vote: CopyVote }
  | { readonly is: 'refused'; readonly promised: number }
  | { readonly is: 'done' };

type Look = (key: string) => string | null;

/**
 * Derives the pseudo-table IDs for the records of the table replica `own`. Real table IDs are
 * hexadecimal, so none starts with these letters.
 */
export function idsBeside(own: string): Record<'stamps' | 'promised' | 'accepted', string> {
  const rest = own.slice(1);
  return { stamps: `s${rest}`, promised: `p${rest}`, accepted: `v${rest}` };
}

/** The part of a key after its table ID, which is the same in all regions. */
export const endOf = (key: string): string => key.slice(tablePrefixOf(key).length);

/**
 * The header of every stamp, mark and vote. It repeats the key's suffix in `end`, because range
 * reads return values but not keys.
 */
export interface Listed {
  readonly end: string;
  /** The length of the item's text, or 0 if the item is deleted. */
  readonly length: number;
}

interface Stamped extends Listed, Omit<Copy, 'value'> {
  readonly digest: number;
}

export const listedIn = (text: string): Listed => JSON.parse(text.split('\n', 1)[0]!) as Listed;

const listed = (key: string, value: string | null): Listed => ({
  end: endOf(key),
  length: value?.length ?? 0,
});

const digestOf = (value: string | null): number => (value === null ? -1 : crc32(value));

/**
 * The times for copies that have no valid stamp. Each loses to the next, and all lose to any real
 * write.
 */
const unstamped = { absent: -3, changed: -2, older: -1 };

function stampedAt(key: string, { own }: Replicating, look: Look): Stamped | undefined {
  const text = look(inTable(key, idsBeside(own).stamps));
  return text === null ? undefined : (JSON.parse(text) as Stamped);
}

/**
 * Reads an item with its stamp. An item that no longer matches its stamp is damaged, and loses to
 * any other region's copy.
 */
export function copyAt(key: string, of: Replicating, look: Look): Copy {
  const value = look(key);
  const stamped = stampedAt(key, of, look);
  if (stamped?.digest === digestOf(value)) {
    const { time, region, writers } = stamped;
    return { time, region, value, ...(writers && { writers }) };
  }
  if (value === null) return { time: unstamped.absent, region: '', value };
  return { time: stamped ? unstamped.changed : unstamped.older, region: of.region, value };
}

export function stampWrite(key: string, { own }: Replicating, { value, ...stamp }: Copy): KeyValue {
  const stamped: Stamped = {
    ...listed(key, value),
    ...stamp,
    time: Math.max(0, stamp.time),
    digest: digestOf(value),
  };
  return { key: inTable(key, idsBeside(own).stamps), value: JSON.stringify(stamped) };
}

/** `others` holds the table IDs of the replicas in other regions. */
export function markWrites(
  key: string,
  others: readonly string[],
  value: string | null,
): readonly KeyValue[] {
  const mark = JSON.stringify(listed(key, value));
  return others.map((id) => ({ key: inTable(key, id), value: mark }));
}

const none: readonly KeyValue[] = [];

interface Written {
  readonly indexing: Indexing | undefined;
  readonly value: string | null;
}

/** The stamp and marks that accompany a client's write, in the same log entry. */
export function replicaWrites(
  key: string,
  { indexing, value }: Written,
  look: Look,
): readonly KeyValue[] {
  if (indexing?.replicas === undefined) return none;
  const { replicas, atMs } = indexing;
  // An item that is older than its global table gets the same default stamp that other regions gave
  // it.
  const before = stampedAt(key, replicas, look) ?? { ...unwritten, region: replicas.region };
  const copy =
    replicas.isExpiry === true
      ? expire(before)
      : write(before, { region: replicas.region, now: Math.floor(atMs), value });
  return [stampWrite(key, replicas, copy), ...markWrites(key, replicas.others, value)];
}

/** In a strongly consistent table, a copy's `time` is its version number. */
const versionOf = ({ time }: Copy): number => Math.max(0, time);

export const voteFor = (copy: Copy, ballot = learned): CopyVote => ({
  version: versionOf(copy),
  write: copy,
  ballot,
});

function acceptedIn(text: string): CopyVote {
  const at = text.indexOf('\n');
  const { ballot, stamp } = JSON.parse(text.slice(0, at)) as { ballot: number; stamp: Copy };
  return voteFor({ ...stamp, value: text.slice(at + 1) || null }, ballot);
}

export function acceptorAt(key: string, of: Replicating, look: Look): State<Copy> {
  const ids = idsBeside(of.own);
  const copy = copyAt(key, of, look);
  const initial = init(copy, versionOf(copy));
  const promised = look(inTable(key, ids.promised));
  const accepted = look(inTable(key, ids.accepted));
  return {
    promised: promised === null ? initial.promised : Number(promised),
    vote: accepted === null ? initial.vote : acceptedIn(accepted),
  };
}

/** The item follows the header unescaped, so that the largest item still fits. */
function acceptedText(key: string, { ballot, write: { value, ...stamp } }: CopyVote): string {
  return `${JSON.stringify({ ...listed(key, value), ballot, stamp })}\n${value ?? ''}`;
}

/**
 * The writes that persist a change of the acceptor's state. A learned vote needs no record, because
 * it is the item itself.
 */
export function acceptorWrites(
  key: string,
  { own }: Replicating,
  before: State<Copy>,
  { promised, vote }: State<Copy>,
): readonly KeyValue[] {
  const ids = idsBeside(own);
  const writes: KeyValue[] = [];
  if (promised !== before.promised)
    writes.push({ key: inTable(key, ids.promised), value: String(promised) });
  if (vote !== before.vote && (vote.ballot !== learned || before.vote.ballot !== learned)) {
    const value = vote.ballot === learned ? null : acceptedText(key, vote);
    writes.push({ key: inTable(key, ids.accepted), value });
  }
  return writes;
}
