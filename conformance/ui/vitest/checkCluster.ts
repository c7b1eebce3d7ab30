/** Fuzzes a cluster, or runs its saved schedules, inside a test. */
import { dirname, resolve } from 'node:path';
import type { Cluster } from '../../checks/fuzz/cluster.ts';
import {
  fuzzCluster,
  type ClusterSource,
  type FuzzClusterOptions,
} from '../../checks/fuzz/fuzzCluster.ts';
import { gapsText } from '../../report/text/conclusionText.ts';
import { fuzzText } from '../../report/text/fuzzText.ts';
import type { FuzzReport } from '../../report/schemas/fuzzReport.ts';
import { terminalText } from '../../report/text/terminalText.ts';
import { ConformanceError } from './conformanceError.ts';
import { requireAwait } from './requireAwait.ts';
import { testFile } from './testFile.ts';

/**
 * Runs a cluster under random schedules, like `bisim fuzz`, or under the saved ones in `traces`.
 * Rejects if a judge objects or the result is inconclusive. Paths are relative to the test file.
 */
export async function checkCluster<Node, Message>(
  cluster: Cluster<Node, Message> | ClusterSource<Node, Message>,
  options: FuzzClusterOptions = {},
): Promise<FuzzReport> {
  const from = resolve(dirname(testFile()), options.from ?? '.');
  const isSource = 'file' in cluster || 'exec' in cluster || 'cluster' in cluster;
  const search = fuzzCluster(isSource ? cluster : { cluster }, { ...options, from });
  const report = await requireAwait('checkCluster', search);
  if (report.verdict !== 'ok') throw new ConformanceError(fuzzText(report).trimEnd());
  const gaps = terminalText(gapsText(report));
  if (gaps !== '') process.stderr.write(`${report.cluster}:\n${gaps}`);
  return report;
}
