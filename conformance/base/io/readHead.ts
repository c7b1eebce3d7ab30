import { closeSync, openSync, readSync } from 'node:fs';
import { isFile } from './isFile.ts';
import { isGzip } from './gzip.ts';
import { LineEndConverter } from './lineEnds.ts';
import { previewText } from './utf8.ts';

/** Reads at most `bytesMax` bytes from the start of a file. */
export function readHead(path: string, bytesMax: number): Buffer {
  const file = openSync(path, 'r');
  try {
    const bytes = Buffer.allocUnsafe(bytesMax);
    return bytes.subarray(0, readSync(file, bytes));
  } finally {
    closeSync(file);
  }
}

/**
 * A line of a plain UTF-8 file, unless it lies beyond `bytesMax`. A report thus quotes a log or a
 * history only from its first 16 MiB. A pipe is never opened.
 */
export function readLine(path: string, line: number, bytesMax = 2 ** 24): string | undefined {
  if (!isFile(path)) return undefined;
  const head = readHead(path, bytesMax);
  if (isGzip(head)) return undefined;
  const bytes = new LineEndConverter().convert(head);
  let [start, end] = [0, -1];
  for (let count = 0; count < line; count += 1) {
    start = end + 1;
    end = bytes.indexOf(0x0a, start);
    if (end < 0) end = bytes.length;
  }
  if (end === bytes.length && head.length === bytesMax) return undefined;
  return previewText(bytes.subarray(start, end)).trimEnd() || undefined;
}
