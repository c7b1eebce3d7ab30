/** `bisim fuzz` as a function of the library. */
import type { Cluster } from '../../checks/fuzz/cluster.ts';
import {
  clusterSourceOf,
  fuzzCluster as fuzzInThisProcess,
  type ClusterSource,
  type FuzzClusterOptions,
} from '../../checks/fuzz/fuzzCluster.ts';
import { rejectInvalidOptions } from '../../project/config/libraryOptions.ts';
import type { FuzzReport } from '../../results/schemas/fuzzReport.ts';
import { pathOf, startLibraryProcess } from './startLibraryProcess.ts';

/**
 * Runs a cluster under random schedules, like `bisim fuzz`. It takes the cluster, the path or URL of
 * its file, or a {@link ClusterSource}. A failure is a result, not an error, so a test must pass the
 * result to `assertOk`.
 */
export async function fuzzCluster<Node, Message>(
  cluster: string | URL | Cluster<Node, Message> | ClusterSource<Node, Message>,
  options: FuzzClusterOptions = {},
): Promise<FuzzReport> {
  const source = clusterSourceOf(cluster);
  if (!('file' in source) || 'exec' in source || 'cluster' in source)
    return fuzzInThisProcess(cluster, options);
  rejectInvalidOptions('fuzzCluster', options);
  return startLibraryProcess().callAndClose(
    'fuzz',
    pathOf(cluster) ?? { file: source.file },
    options,
  );
}
