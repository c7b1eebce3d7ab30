/**
 * The data formats that nodes write and that older versions would misread. They are numbered from 1
 * in order of introduction; format 0 is that of the first release.
 *
 * A node "pins" a format by recording it in its data directory. From then on, a version of triad
 * that cannot read the format refuses to start on that directory. A format is "in use" once all
 * nodes have pinned it: see src/protocol/deployment.ts.
 *
 * Invariant: New formats are appended to the list, and existing entries never change.
 */
import { createRequire } from 'node:module';
import { init } from '../../protocol/deployment.ts';
import type { FormatState } from '../../protocol/deployment.ts';
import { unpinnedFormatMax } from '../../storage/identity.ts';
import type { Identity } from '../../storage/identity.ts';

const formats = [
  'secondary indexes',
  // Replication groups that are dedicated to one table. Such a group is only assigned to nodes that
  // already have this format, so it can be used without waiting for all nodes.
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

/** A version of triad. */
export interface Program {
  readonly version: string;
  /** The newest format that this version can read. */
  readonly reads: number;
}

const { version } = createRequire(import.meta.url)('bisim/package.json') as Program;
export const program: Program = { version, reads: newestFormat };

/**
 * The formats of a new region. A region cannot be downgraded below the version that created it, so
 * it never waits for these formats to be pinned.
 */
export const newRegionFormats: FormatState = { pinned: newestFormat, inUse: newestFormat };

/**
 * Whether the last version that ran in a data directory recorded its formats there. Every version
 * counts its starts in `starts`, but only a version that pins formats copies the count into
 * `formats`.
 */
export const hasRecordedFormats = ({ formats: recorded, starts }: Identity): boolean =>
  recorded !== undefined && recorded.starts === starts;

/**
 * The formats of a node's data directory. If a version that does not pin formats ran there last,
 * every format that it may have written counts as pinned.
 */
export function persistedFormats(identity: Identity | undefined): FormatState {
  if (identity === undefined) return init;
  const { pinned, inUse } = identity.formats ?? init;
  // `bears` is true if the directory has hosted a group that was created at run time.
  const [minimumFormat, legacyMaximum] =
    identity.bears === true
      ? [formatOf('groups of tables'), unpinnedFormatMax]
      : [0, formatOf('secondary indexes')];
  return {
    pinned: Math.max(pinned, hasRecordedFormats(identity) ? minimumFormat : legacyMaximum),
    inUse,
  };
}
