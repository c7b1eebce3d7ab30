/** Reads and marks the end of a file to which a recorder appends lines. */
import { closeSync, fstatSync, openSync, readSync, writeFileSync, writeSync } from 'node:fs';

const tailBytes = 4 << 20;

/** `isTorn` says that the last line is incomplete. */
export function readTail(fd: number): { tail: Buffer; size: number; isTorn: boolean } {
  const { size } = fstatSync(fd);
  const tail = Buffer.alloc(Math.min(size, tailBytes));
  readSync(fd, tail, 0, tail.length, size - tail.length);
  return { tail, size, isTorn: size > 0 && tail.at(-1) !== 10 };
}

/**
 * Ends the file with a line that keeps it from passing as a whole run. If the file cannot grow, as on
 * a full disk, that line overwrites the last ones. `full` says whether the file reached the size that
 * the user allowed, for a recorder that has such a limit.
 */
export function markStopped(fd: number, path: string, reason: string, full?: boolean): void {
  const marker = Buffer.from(`${JSON.stringify({ bisim: 'stopped', reason, full })}\n`);
  try {
    if (!readTail(fd).isTorn) return writeFileSync(fd, marker);
  } catch {
    // Overwriting needs no new space.
  }
  let inPlace: number | undefined;
  try {
    // A descriptor that appends ignores positions. After a rotation, the path names another file.
    inPlace = openSync(path, 'r+');
    if (fstatSync(inPlace).ino !== fstatSync(fd).ino) return;
    const { tail, size } = readTail(fd);
    const replaced = tail.subarray(tail.subarray(0, -marker.length).lastIndexOf('\n') + 1);
    marker.copy(replaced.fill('\n'));
    writeSync(inPlace, replaced, 0, replaced.length, size - replaced.length);
  } catch {
    // The device takes no writes at all. The caller reports its own error.
  } finally {
    if (inPlace !== undefined) closeSync(inPlace);
  }
}
