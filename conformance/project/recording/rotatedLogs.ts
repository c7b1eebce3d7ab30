/**
 * Reads several logs as the parts of one that was rotated. If nothing orders their events, a merge
 * may interleave them in any way, and so can avoid a bug that spans two parts.
 */
import type { Recording } from './recording.ts';
import { isUnordered } from './runAudit.ts';

/**
 * The orders in which the parts may have been written, given that a shell has sorted their names.
 * Empty if times or messages order them already.
 */
export function rotationOrders(logs: readonly Recording[]): Recording[][] {
  if (!isUnordered(logs)) return [];
  const [first, ...others] = logs;
  // app-1.log, app-2.log; or app.log, app.log.1, app.log.2.
  const orders = [[...logs], logs.toReversed()];
  // app.log, app.log.2027-01-01, app.log.2027-01-02.
  return others.length > 1 ? [...orders, [...others, first!]] : orders;
}

/** One recording with the events of all `parts`, in their order. It cannot be cited. */
export function joinParts(parts: readonly Recording[]): Recording {
  const first = parts[0]!;
  const events = parts
    .flatMap((part) => part.events)
    .map((event, i) => ({ ...event, file: first.file, clock: i + 1 }));
  return { ...first, events };
}
