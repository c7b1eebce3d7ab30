/**
 * Reports the nodes' disk usage and the archive's lag, for `triad status` and the operators' page.
 */
import type { Space } from '../../../platform/freeSpace.ts';

export interface ArchiveStatus {
  /**
   * The archive holds every write acknowledged before this time. Absent until the control plane has
   * confirmed one.
   */
  readonly throughMs?: number;
  /** Seconds since `throughMs` or, without it, since the control plane started. */
  readonly lagSeconds: number;
}

export function archiveStatus(
  throughMs: number | undefined,
  startedMs: number,
  nowMs: number,
): ArchiveStatus {
  const lagSeconds = Math.max(0, Math.round((nowMs - (throughMs ?? startedMs)) / 1_000));
  return { ...(throughMs !== undefined && { throughMs }), lagSeconds };
}

/** A healthy archive is 5 to 15 seconds behind. */
const lagSecondsMax = 60;
export const isArchiveLate = ({ lagSeconds }: ArchiveStatus): boolean => lagSeconds > lagSecondsMax;

export function lagText({ lagSeconds: seconds }: ArchiveStatus): string {
  if (seconds < 120) return `${seconds} s`;
  return seconds < 7_200 ? `${Math.round(seconds / 60)} min` : `${Math.round(seconds / 3_600)} h`;
}

export function archiveText(archive: ArchiveStatus): string {
  const { throughMs } = archive;
  if (throughMs === undefined)
    return `not confirmed complete since the control plane started ${lagText(archive)} ago`;
  return `complete through ${new Date(throughMs).toISOString()}, ${lagText(archive)} ago`;
}

const units = ['MB', 'GB', 'TB', 'PB'];

/** Uses decimal units. Sizes are estimates, so anything below a megabyte is shown as "< 1 MB". */
export function sizeText(bytes: number): string {
  if (bytes < 1e6) return '< 1 MB';
  const step = Math.min(units.length - 1, Math.floor(Math.log10(bytes / 1e6) / 3));
  const size = bytes / 1e6 / 1_000 ** step;
  return `${size < 10 ? size.toFixed(1) : Math.floor(size)} ${units[step]}`;
}

export const usedPercent = ({ freeBytes, sizeBytes }: Space): number =>
  Math.floor(100 * (1 - freeBytes / sizeBytes));

export const diskText = (disk: Space): string =>
  `${usedPercent(disk)} % used, ${sizeText(disk.freeBytes)} free`;
