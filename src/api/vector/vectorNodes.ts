/**
 * Checks that the storage nodes support vector indexes, which is necessary because leaders validate
 * the vectors that updates produce. Kinesis destinations were added after vectors, so a node that
 * reads their format supports both.
 */
import type { Context } from '../context.ts';
import { checkNodesSupportKinesis } from '../kinesis/destinations.ts';

/** Throws `Unavailable` if a node runs an earlier version. */
export const checkNodesSupportVectors = (context: Context): Promise<void> =>
  checkNodesSupportKinesis(context);
