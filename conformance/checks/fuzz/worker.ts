/** The worker thread that loads a cluster's file and fuzzes it. See fuzzInThread.ts. */
import { codeClosure } from '../../base/userCode/codeClosure.ts';
import { assumedBuildGaps } from '../../project/config/assumedBuild.ts';
import { repeatedKeyGaps } from '../../project/config/repeatedKeys.ts';
import { createJobHandler } from '../../project/tasks/workerJob.ts';
import type { FuzzReport } from '../../results/schemas/fuzzReport.ts';
import { cacheFolder } from '../../base/cache/cacheFolder.ts';
import { holdOutput, releaseOutput } from '../../base/userCode/heldOutput.ts';
import { loadModule } from '../../base/userCode/loadModule.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { cell, type FuzzJob } from './fuzzInThread.ts';
import { fuzzNodes } from './fuzzNodes.ts';
import { isCluster, LocalNodes, type AnyCluster } from './localNodes.ts';
import { NodeError, type Nodes } from './protocol.ts';
import { measureCode } from '../../base/codeCoverage/measureCode.ts';

const progressIntervalMs = 100;

holdOutput();

export const run = createJobHandler<FuzzJob, FuzzReport, [string, boolean] | FuzzReport>(
  'fuzz',
  async (job, { signal, report }) => {
    const meter = await measureCode(job.path, true);
    const nodes = watched(new LocalNodes(await loadCluster(job.path)), job);
    let reportedMs = -Infinity;
    const onProgress = (text: string, isFailure = false): void => {
      const isDue = performance.now() - reportedMs >= progressIntervalMs;
      if (!isDue && !isFailure) return;
      reportedMs = performance.now();
      report([text, isFailure]);
    };
    const result = await fuzzNodes(nodes, { ...job.search, signal, onProgress, onFailure: report });
    releaseOutput(result.verdict === 'violation');
    return { ...result, code: await meter.finish() };
  },
);

async function loadCluster(path: string): Promise<AnyCluster> {
  const module = await loadModule(path, { cacheFolder: cacheFolder('transpiled') });
  const clusters = [...new Set(Object.values(module).filter(isCluster))];
  if (clusters.length === 1) return clusters[0]!;
  throw new UsageError(
    'no-cluster',
    `${path} exports ${clusters.length} clusters, not one`,
    'Export exactly one result of defineCluster, with start, receive and view, or use --exec.',
  );
}

/** The largest prime below 2^45, so that a key times 251 is still an exact number. */
const keyModulus = 2 ** 45 - 55;

function extendKey(key: number, value: unknown): number {
  if (typeof value === 'number') return (key * 251 + value + 1) % keyModulus;
  const text = String(value);
  let result = key;
  for (let i = 0; i < text.length; i += 1) result = extendKey(result, text.charCodeAt(i));
  return result;
}

/** Publishes each request to the parent thread, and fails those that cost an earlier thread. */
function watched(nodes: Nodes, { cells, fatal, path }: FuzzJob): Nodes {
  const { description } = nodes;
  let key = 0;
  const watch = async <T>(work: () => T | Promise<T>): Promise<T> => {
    cells[cell.serial]! += 1;
    cells[cell.key] = key;
    cells[cell.stepMs] = description.stepMs;
    try {
      return await work();
    } finally {
      cells[cell.stepMs] = 0;
    }
  };
  return {
    description,
    request(request) {
      const isReset = request.op === 'reset';
      const values: unknown[] = isReset ? [request.seed] : Object.values(request);
      key = values.reduce<number>(extendKey, isReset ? 0 : key);
      const known = fatal.find((each) => each.key === key);
      if (known === undefined) return watch(() => nodes.request(request));
      const subject = isReset ? 'the stop function of a node' : `node ${request.node}`;
      throw new NodeError(known.kind, `${subject} ${known.problem}`);
    },
    gaps: () => [
      ...(nodes.gaps?.() ?? []),
      ...repeatedKeyGaps(path),
      ...assumedBuildGaps(codeClosure(path)),
    ],
    // After a fatal request, stopping the nodes might cost this thread too.
    close: () => (fatal.length > 0 ? Promise.resolve() : watch(() => nodes.close())),
  };
}
