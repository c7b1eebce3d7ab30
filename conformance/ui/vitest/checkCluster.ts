/** Fuzzes a cluster, or runs its saved schedules, inside a test. */
import { dirname, resolve } from 'node:path';
import type { Cluster } from '../../checks/fuzz/cluster.ts';
import {
  clusterSourceOf,
  type ClusterSource,
  type FuzzClusterOptions,
} from '../../checks/fuzz/fuzzCluster.ts';
import type { FuzzReport } from '../../results/schemas/fuzzReport.ts';
import { assertOk } from '../library/assertOk.ts';
import { fuzzCluster } from '../library/fuzzCluster.ts';
import { requireAwait } from './requireAwait.ts';
import { testFile } from './testFile.ts';

/**
 * Runs a cluster under random schedules, like `bisim fuzz`, or under the saved ones in `traces`.
 * Rejects if a judge objects or the result is inconclusive. Paths are relative to the test file.
 */
export async function checkCluster<Node, Message>(
  cluster: Cluster<Node, Message> | ClusterSource<Node, Message> | string | URL,
  options: FuzzClusterOptions = {},
): Promise<FuzzReport> {
  const from = resolve(dirname(testFile()), options.from ?? '.');
  const search = fuzzCluster(clusterSourceOf(cluster), { ...options, from });
  return requireAwait(
    'checkCluster',
    search.then((report) => assertOk(report)),
  );
}
