/** Puts a table under load through an endpoint that throttles, all on real processes. */
import { once } from 'node:events';
import { setInterval } from 'node:timers/promises';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import type { RegionStatus } from '../../../src/services/control/status/regionStatus.ts';
import { fetchPage } from '../../../src/services/region/fetchPage.ts';
import { sendRequest } from '../api/startedEndpoint.ts';
import { startEndpointProcess, main } from './endpointProcess.ts';
import type { EndpointProcess } from './endpointProcess.ts';
import { allStorage, allUp, waitForMembers } from './members.ts';
import { startProcessRegion } from './processRegion.ts';
import type { ProcessRegion } from './processRegion.ts';
import { isLong } from '../../tier.ts';

const TableName = 'music';
const testOptions = { timeout: 120_000 };
let region: ProcessRegion;
let endpoint: EndpointProcess;

const send = async (operation: string, request: object): Promise<object> =>
  (await sendRequest(endpoint.url, operation, JSON.stringify({ TableName, ...request }))).json;
const put = (k: number, bytes: number): Promise<object> =>
  send('PutItem', { Item: { k: { N: `${k}` }, text: { S: 'x'.repeat(bytes) } } });

async function countPartitions(): Promise<number> {
  const { tables } = (await fetchPage(region.dev.region.control, '/status')) as RegionStatus;
  return tables?.[0]?.partitions.length ?? 0;
}

beforeAll(async () => {
  region = await startProcessRegion({ groups: 1 });
  endpoint = await startEndpointProcess(region);
  await send('CreateTable', {
    AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'N' }],
    KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
    ProvisionedThroughput: { ReadCapacityUnits: 1, WriteCapacityUnits: 900 },
  });
});
afterAll(async () => {
  await endpoint.kill();
  await region.close();
});

/** Returns the total write units reported in the nodes' metrics. */
async function consumedWriteUnits(): Promise<number> {
  const pages = region.dev.region.nodes.map(async ({ http: { host, port } }) =>
    (await fetch(`http://${host}:${port}/metrics`)).text(),
  );
  const metricPattern = /^triad_consumed_units_total\{table="\w+",group="\d+",op="write"\} (.+)$/gm;
  const matches = (await Promise.all(pages)).join('').matchAll(metricPattern);
  return [...matches].reduce((sum, [, units]) => sum + Number(units), 0);
}

it("reports consumed write capacity in the nodes' metrics", testOptions, async () => {
  const before = await consumedWriteUnits();
  for (let k = 0; k < 10; k += 1) await put(k, 2_500);
  // Each item of 2.5 KB costs three units.
  expect((await consumedWriteUnits()) - before).toBe(10 * 3);
});

it(
  'splits a hot partition, and shows its traffic in `triad top` and `triad status`',
  { ...testOptions, tags: 'full' },
  async () => {
    const partitionCounts = new Set<number>();
    let k = 0;
    // 80 KB every 100 ms is about 800 write units a second.
    for await (const bytes of setInterval(100, 80_000)) {
      await put((k += 1), bytes);
      if (k % 10 === 0 && partitionCounts.add(await countPartitions()).has(2)) break;
    }
    expect(partitionCounts).toContain(1);
    const runCommand = (command: string) =>
      execa(process.execPath, [main, command, '--data', region.folder]);
    const [top, status] = await Promise.all([runCommand('top'), runCommand('status')]);
    expect(top.stdout).toMatch(/music .*[1-9]\d\d/);
    expect(status.stdout).toMatch(/throttled\n {2}music .*[1-9]\d\d/);
  },
);

/**
 * Kills a node and waits until it is back and the groups have healed. Only then may the next node
 * be killed.
 */
async function killAndAwaitRecovery(node: string): Promise<void> {
  const exited = once(region.dev.process(node)!, 'exit');
  region.kill(node, 'SIGKILL');
  await exited;
  await waitForMembers(region, (members) => allUp(members) && allStorage(members));
  for (const { http } of region.dev.region.nodes)
    await vi.waitFor(() => fetchPage(http, '/ready'), { timeout: 60_000 });
}

const [pauseMs, responsesAfterRecovery] = isLong ? [50, 100] : [250, 20];

// One of these nodes holds the table's token bucket.
it.each(['n1', 'n2', 'n3'])(
  'fails no request while %s is killed and restarted',
  { ...testOptions, tags: 'full' },
  async (node) => {
    const responses: object[] = [];
    let isStopped = false;
    // An overwrite costs the size of the old item, so these avoid the large items above.
    const putSmall = (k: number): Promise<object> => put(-1 - k, 2_000);
    const clients = Array.from({ length: 4 }, async (_, k) => {
      for await (const key of setInterval(pauseMs, k)) {
        if (isStopped) return;
        responses.push(await putSmall(key));
      }
    });
    // Ensures that some requests are in flight at the moment of the kill.
    const burst = Array.from({ length: 20 }, async (_, k) => responses.push(await putSmall(k)));
    try {
      await Promise.race(burst);
      await killAndAwaitRecovery(node);
      const countAtRecovery = responses.length;
      await vi.waitUntil(() => responses.length > countAtRecovery + responsesAfterRecovery, {
        timeout: 60_000,
      });
    } finally {
      isStopped = true;
      await Promise.all([...clients, ...burst]);
    }
    expect(responses.filter((response) => Object.keys(response).length > 0)).toEqual([]);
  },
);
