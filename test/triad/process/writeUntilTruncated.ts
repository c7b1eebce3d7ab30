/**
 * Writes to a test cluster that records its protocol steps, until its replicas have truncated their
 * logs.
 */
import { fetchPage } from '../../../src/services/region/fetchPage.ts';
import type { NodeStatus } from '../../../src/services/node/status/nodeStatus.ts';
import type { RecordedRegion } from './recordedRegion.ts';

/** Together, the values exceed the amount of obsolete entries that a log retains in memory. */
const valueBytes = 256 << 10;
const valueCount = 5;
const truncationTimeoutMs = 60_000;
const pollMs = 50;
/** The timeout of a status request, which is needed because a suspended node never responds. */
const timeoutMs = 500;

/** Returns the number of truncated slots of each member that responds. */
async function fetchLogBases({ region }: RecordedRegion): Promise<number[]> {
  const { nodes } = region.dev.region;
  const pages = await Promise.all(
    nodes.map(({ http }) => fetchPage(http, '/status', { timeoutMs }).catch(() => undefined)),
  );
  const groups = (pages as (NodeStatus | undefined)[]).flatMap((page) => page?.groups ?? []);
  return groups.filter(({ epoch }) => epoch > 0).map(({ base }) => base);
}

/** Writes large values, and waits until `replicaCount` replicas have truncated their logs further. */
export async function writeUntilTruncated(
  recorded: RecordedRegion,
  replicaCount = 3,
): Promise<void> {
  const { region, calls } = recorded;
  const highestBaseBefore = Math.max(0, ...(await fetchLogBases(recorded)));
  for (let i = 0; i < valueCount; i += 1) {
    await calls.put(region.client, 'a', calls.nextValue().padEnd(valueBytes, 'x'));
  }
  const deadline = performance.now() + truncationTimeoutMs;
  for (;;) {
    const logBases = await fetchLogBases(recorded);
    if (logBases.filter((base) => base > highestBaseBefore).length >= replicaCount) return;
    if (performance.now() > deadline)
      throw new Error(`logs were not truncated: ${logBases.join(', ')}`);
    await new Promise((resolve) => setTimeout(resolve, pollMs));
  }
}
