/**
 * The data formats that nodes write and that older versions would misread. They are numbered from 1
 * in order of introduction; format 0 is that of the first release. Once a node has "pinned" a
 * format, a version that cannot read that format refuses to start on it: see
 * src/protocol/deployment.ts.
 *
 * Invariant: New formats are appended to the list, and existing entries never change.
 */
import { createRequire } from 'node:module';
import { init } from '../../protocol/deployment.ts';
import type { FormatState, FormatAnnouncement } from '../../protocol/deployment.ts';
import { unpinnedFormatMax } from '../../storage/identity.ts';
import type { Identity } from '../../storage/identity.ts';

const formats = [
  'secondary indexes',
  // Groups that are dedicated to one table. Such a group is only assigned to disks that already
  // have this format, so it can be used without waiting for all nodes.
  'groups of tables',
  'splits',
  'transactions',
  'streams',
  'Kinesis destinations',
  'global tables',
] as const;

export type FormatName = (typeof formats)[number];

export const newestFormat: number = formats.length;

export const formatOf = (name: FormatName): number => 1 + formats.indexOf(name);

export function describeFormat(format: number): string {
  const name = format === 0 ? 'the first release' : formats[format - 1];
  return `format ${format} (${name ?? 'from a newer version'})`;
}

export interface Program {
  readonly version: string;
  /** The newest format that this version can read. */
  readonly reads: number;
}

const { version } = createRequire(import.meta.url)('bisim/package.json') as Program;
export const program: Program = { version, reads: newestFormat };

/**
 * Versions that predate format numbers send and expect these handshake flags instead. Do not add
 * any more.
 */
const formatByLegacyFlag = { readsSeveral: 1, splits: 3, transacts: 4, streams: 5 };
type LegacyFlag = keyof typeof formatByLegacyFlag;
type LegacyFlags = { readonly [flag in LegacyFlag]?: boolean | undefined };

export const legacyFormatFlags: LegacyFlags = Object.fromEntries(
  Object.keys(formatByLegacyFlag).map((flag) => [flag, true]),
);

/**
 * Reads a node's format versions from its handshake, which the oldest versions do not send. A node
 * that does not pin formats may have written any format that it can read.
 */
export function advertisedFormats(
  handshake: (LegacyFlags & { readonly formats?: FormatAnnouncement | undefined }) | undefined,
): FormatAnnouncement {
  if (handshake?.formats !== undefined) return handshake.formats;
  const flagsSet = Object.entries(formatByLegacyFlag).filter(
    ([flag]) => handshake?.[flag as LegacyFlag] === true,
  );
  const reads = Math.max(0, ...flagsSet.map(([, format]) => format));
  return { reads, pinned: reads, inUse: 0 };
}

/**
 * The formats of a new region. It cannot be downgraded below the version that created it, so it
 * never waits for these formats to be pinned.
 */
export const newRegionFormats: FormatState = { pinned: newestFormat, inUse: newestFormat };

/** Whether the last version that ran in a data directory recorded its formats there. */
export const hasRecordedFormats = ({ formats: recorded, starts }: Identity): boolean =>
  recorded !== undefined && recorded.starts === starts;

/**
 * The formats of a node's data directory. If an older version ran there, every format that it may
 * have written counts as pinned. `identity.bears` means that the directory has hosted a group that
 * was created at run time.
 */
export function persistedFormats(identity: Identity | undefined): FormatState {
  if (identity === undefined) return init;
  const { pinned, inUse } = identity.formats ?? init;
  const [minimum, legacyMaximum] =
    identity.bears === true
      ? [formatOf('groups of tables'), unpinnedFormatMax]
      : [0, formatOf('secondary indexes')];
  return {
    pinned: Math.max(pinned, hasRecordedFormats(identity) ? minimum : legacyMaximum),
    inUse,
  };
}
