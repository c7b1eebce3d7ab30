/** Prepares a history for read uncommitted, where reads may see writes that are later rolled back. */
import { Interner } from '../interner.ts';
import type { Operation } from '../operation.ts';

/** Returns whether a value of a key was written only by transactions that may have aborted. */
export function uncommittedWrites(
  history: readonly Operation[],
): (key: unknown, value: unknown) => boolean {
  const table = new Interner();
  const isCommitted = new Map<number, boolean>();
  for (const { value: parts, status } of history) {
    for (const [kind, key, value] of Array.isArray(parts) ? (parts as unknown[][]) : []) {
      if (kind === 'r') continue;
      const write = table.intern([key, value]);
      isCommitted.set(write, status === 'ok' || isCommitted.get(write) === true);
    }
  }
  return (key, value) => isCommitted.get(table.intern([key, value])) === false;
}
