/**
 * The owner record of an archive, which names a region and its history id (see `Identity`).
 *
 * Invariant: A node writes the record only after finding the archive empty or its own, so an
 * archive never passes to another region. Archives that predate owner records have none.
 */
import { openJson, sealJson } from '../sealedJson.ts';
import type { Identity } from '../identity.ts';
import type { FileKind } from '../fileFormat.ts';

export interface ArchiveOwner extends Pick<Identity, 'region' | 'history'> {
  /**
   * When a region that had already run found the archive empty. The archive has no data for earlier
   * times.
   */
  readonly sinceMs?: number;
  /**
   * The archive was started by a version that publishes completeness marks, so a restore needs one.
   */
  readonly needsMarks?: boolean;
  /** Completeness marks were published, so their absence is a loss. */
  readonly marked?: boolean;
}

/**
 * The name has 16 characters because src/storage/archive/directoryStore.ts uses that many as the
 * folder name.
 */
export const ownerName = 'archive-identity';
export const ownerKind: FileKind = { magic: 'triadaid', format: 1 };

export const encodeOwner = ({
  region,
  history,
  sinceMs,
  needsMarks,
  marked,
}: ArchiveOwner): Buffer => sealJson(ownerKind, { region, history, sinceMs, needsMarks, marked });

/** Returns undefined if the bytes are damaged. Throws `NewerFormat`. */
export const decodeOwner = (bytes: Buffer): ArchiveOwner | undefined =>
  openJson(ownerKind, bytes, ownerName) as ArchiveOwner | undefined;
