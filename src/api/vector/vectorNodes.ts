/**
 * Checks that the storage nodes support vector indexes, which is necessary because leaders validate
 * the vectors that updates produce. Vectors have no data format number of their own. Kinesis
 * destinations were added later and do have one, so every node that supports them also supports
 * vectors.
 */
import type { Context } from '../context.ts';
import { checkNodesSupportKinesis } from '../kinesis/destinations.ts';

/** Throws `Unavailable` if a node runs an earlier version. */
export const checkNodesSupportVectors = (context: Context): Promise<void> =>
  checkNodesSupportKinesis(context);
