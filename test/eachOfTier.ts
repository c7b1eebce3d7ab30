import { it } from 'vitest';
import { rowsOfTier } from './tier.ts';

/**
 * `it.each` for a table whose rows each start a JVM, a solver or a program. The first, third and so
 * on always run, and the others only in the long tier.
 */
export const eachOfTier = ((rows: readonly unknown[]) =>
  it.each(rowsOfTier(rows, 2))) as typeof it.each;
