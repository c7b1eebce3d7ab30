/**
 * Whose an archive is: the region and its history, as `Identity` has them. What must hold: it is
 * written once for an archive, by whoever finds it empty or its own, and never for another region. An
 * archive of the time before there were owners has none.
 */
import { openJson, sealJson } from '../sealedJson.ts';
import type { Identity } from '../identity.ts';
import type { FileKind } from '../fileFormat.ts';

export interface ArchiveOwner extends Pick<Identity, 'region' | 'history'> {
  /** When it was found empty by a region that had already run. It knows nothing of earlier times. */
  readonly sinceMs?: number;
  /** It was started by a version that publishes completeness marks, so a restore needs one. */
  readonly needsMarks?: boolean;
  /** Completeness marks were published, so their absence is a loss. */
  readonly marked?: boolean;
}

/** A directory keeps its objects by the first 16 letters of their names: see directoryStore.ts. */
export const ownerName = 'archive-identity';
export const ownerKind: FileKind = { magic: 'triadaid', format: 1 };

export const encodeOwner = ({
  region,
  history,
  sinceMs,
  needsMarks,
  marked,
}: ArchiveOwner): Buffer => sealJson(ownerKind, { region, history, sinceMs, needsMarks, marked });

/** Undefined where the bytes are damaged; throws NewerFormat. */
export const decodeOwner = (bytes: Buffer): ArchiveOwner | undefined =>
  openJson(ownerKind, bytes, ownerName) as ArchiveOwner | undefined;
