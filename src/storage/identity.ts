/**
 * Whose data lie in a node's folder, and of which history: of all regions that ever had this name,
 * the one that they belong to. It is read before anything else there is opened, so that a config
 * that does not fit the data is refused untouched. What must hold: it is kept twice, and one copy
 * is whole at any time; a folder of the time before there was an identity has none.
 *
 * Of each copy: offset 0 the prefix of fileFormat.ts (16), 16 checksum of what follows (4), 20 the
 * fields as JSON. Fields may be added.
 */
import type { Kept } from '../protocol/deployment.ts';
import type { Disk } from '../world/disk.ts';
import { randomBytes } from '../world/random.ts';
import type { FileKind } from './fileFormat.ts';
import { openJson, sealJson } from './sealedJson.ts';
import { readWhole, replaceFile } from './wholeFile.ts';

/** The first is written first. */
export const identityNames = ['identity-a', 'identity-b'] as const;
/**
 * A later format is written only where it has to keep earlier programs out. 2: the log has groups that they
 * would drop. 3: more is pinned than any of them reads.
 */
export const identityKind: FileKind = { magic: 'triadidn', format: 3 };
/** The newest format of the region's that programs have which know no pins. */
export const unpinnedFormatMax = 5;

export interface Identity {
  readonly region: string;
  readonly node: string;
  /** See `newHistory`; '' as long as this node was not told. */
  readonly history: string;
  /** The members that each group began with, in the order of the groups' numbers. */
  readonly groups: readonly string[];
  /** How the group of a key is found. */
  readonly placement: string;
  /** No lease that this node ever granted lasts longer. */
  readonly grantMs: number;
  /** How often a node has started on these data: the others keep it, too; see otherLogs.ts. */
  readonly starts?: number;
  /** The folder's own name: whatever is put in its place is another disk, and so is one that has forgotten groups. Earlier ones have none. */
  readonly disk?: string;
  /** It has borne a group that the config does not name. */
  readonly bears?: boolean;
  /** It has lost durable records of which nothing tells whose they were. */
  readonly hasForgotten?: boolean;
  readonly formats?: KeptFormats;
}

/** See src/protocol/deployment.ts. */
export interface KeptFormats extends Kept {
  /** The one that has started here last, of those that know pins. */
  readonly program?: { readonly version: string; readonly reads: number };
  /** `starts` as of then: earlier programs count on, and leave this as it is. */
  readonly starts?: number;
}

const historyBytes = 12;

const diskBytes = 6;

/** A name for a folder that has none: as letters and digits, since replicas are called by it. */
export const newDisk = (): string => randomBytes(diskBytes).toString('hex');

/** A name that no region had before: for one that begins, or that goes on from another's backup. */
export const newHistory = (): string => randomBytes(historyBytes).toString('hex');

/** Undefined where there is none that is whole. Nothing is touched. */
export async function readIdentity(disk: Disk): Promise<Identity | undefined> {
  let identity: Identity | undefined;
  for (const name of identityNames) {
    const bytes = await readWhole(disk, name);
    const read = bytes && (openJson(identityKind, bytes, name) as Identity | undefined);
    identity ??= read;
  }
  return identity;
}

/** Durable afterwards. One at a time writes. */
export async function writeIdentity(disk: Disk, identity: Identity): Promise<void> {
  const unpinned = identity.bears === true ? 2 : 1;
  const isPinned = (identity.formats?.pinned ?? 0) > unpinnedFormatMax;
  const format = isPinned ? identityKind.format : unpinned;
  const bytes = sealJson({ ...identityKind, format }, identity);
  for (const name of identityNames) {
    await replaceFile(disk, name, bytes);
    await disk.syncFolder();
  }
}
