/**
 * Runs a bank workload on real processes, and kills coordinators in the middle of transactions, and
 * sometimes a storage node too. With BISIM_LONG=1 there are 200 runs.
 *
 * The long tier (BISIM_LONG=1) takes 20 minutes.
 */
import { setTimeout } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { Tables } from '../../src/api/table/tables.ts';
import { transactionsOf } from '../../src/api/transaction/transactions.ts';
import { TableGroups } from '../../src/services/metadata/tableGroups.ts';
import { ItemClient } from '../../src/services/requests/itemClient.ts';
import type { Listed } from '../../src/services/transactions/steps.ts';
import { machineUs, realClock, wallMs } from '../../src/world/clock.ts';
import { ask } from '../api/startedEndpoint.ts';
import { Bank } from '../simulation/bank.ts';
import { createBank } from '../simulation/bankCalls.ts';
import { SeededRandom } from '../simulation/seededRandom.ts';
import type { Answered } from '../simulation/simulatedEndpoint.ts';
import { endpointProcess } from './endpointProcess.ts';
import type { EndpointProcess } from './endpointProcess.ts';
import { processRegion } from './processRegion.ts';
import type { ProcessRegion } from './processRegion.ts';

const isLong = process.env['BISIM_LONG'] === '1';
const runs = Array.from({ length: isLong ? 200 : 1 }, (_, i) => i + 1);
const patiently = { timeout: 60_000 };

let region: ProcessRegion;
const coordinators: EndpointProcess[] = [];
/** For each run, the number of transactions that the surviving coordinator recovered. */
const recoveries: number[] = [];

async function startCoordinator(): Promise<void> {
  coordinators.push(await endpointProcess(region, ['--no-throttle']));
}

async function askAt(
  { url }: EndpointProcess,
  operation: string,
  request: object,
): Promise<Answered> {
  const answered = await ask(url, operation, JSON.stringify(request)).catch(() => undefined);
  if (answered === undefined) return { error: 'gone', json: {} };
  const { status, json } = answered;
  return status === 200
    ? { json }
    : { json, error: String(json['__type']).replace(/^.*#|Exception$/g, '') };
}

/** Returns the transactions that are still unfinished in the ledger. */
function running(): Promise<readonly Listed[]> {
  const items = new ItemClient(region.client, 1);
  const groups = new TableGroups(items, { onDemand: 1, wake: () => undefined });
  const own = { items, groups, clock: realClock, nowMs: wallMs };
  return transactionsOf({ ...own, tables: new Tables(own) }, () => undefined).sweep.running();
}

async function recoveredBy({ url }: EndpointProcess): Promise<number> {
  const page = await fetch(`${url}health`);
  return ((await page.json()) as { transactions: { recovered: number } }).transactions.recovered;
}

beforeAll(async () => {
  region = await processRegion({ groups: 1 });
  await startCoordinator();
  expect(await askAt(coordinators[0]!, 'CreateTable', createBank)).not.toHaveProperty('error');
});
afterAll(async () => {
  for (const { kill } of coordinators) await kill();
  await region.close();
});

it.each(runs)('conserves money, stays serializable and leaves no lock, with seed %i', async (seed) => {
  await startCoordinator();
  const random = new SeededRandom(seed);
  const wrong: string[] = [];
  const bank = new Bank({
    name: `run${seed}`,
    random,
    ask: (operation, request) => askAt(random.pick(coordinators), operation, request),
    nowUs: machineUs,
    wait: (us) => setTimeout(us / 1_000),
    fail: (why) => wrong.push(why),
  });
  const [killAt, endAt] = [random.between(100, 300), 500];
  let calls = 0;
  const client = async (): Promise<void> => {
    while ((calls += 1) < endAt) {
      if (calls === killAt && seed % 4 === 1)
        region.kill(random.pick(['n1', 'n2', 'n3']), 'SIGKILL');
      if (calls === killAt) await coordinators.shift()!.kill();
      await bank.call();
    }
  };
  await Promise.all(Array.from({ length: 8 }, client));
  await expect.poll(running, patiently).toEqual([]);
  // Audit only once. A request that hits a lock triggers its recovery, so a retry would hide a
  // leaked lock.
  expect(await bank.audit()).toBe(true);
  expect(await bank.undone()).toBeUndefined();
  expect([wrong, bank.judge()]).toEqual([[], undefined]);
  recoveries.push(await recoveredBy(coordinators[0]!));
});

// A single kill may well fall between two transactions.
it.runIf(isLong)('has killed some coordinators in the middle of a transaction', () => {
  const hits = recoveries.filter((count) => count > 0).length;
  console.log(`${hits} of ${recoveries.length} kills left transactions to recover`);
  expect(hits).toBeGreaterThan(0);
});
