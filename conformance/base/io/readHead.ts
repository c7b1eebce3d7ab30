import { closeSync, openSync, readSync } from 'node:fs';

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
