/**
 * Runs bank transfers as transactions on real processes. It kills coordinators (the endpoints that
 * run the transactions) in the middle of a transaction, and sometimes a storage node too. With
 * BISIM_LONG=1 there are 200 runs.
 *
 * The long tier (BISIM_LONG=1) takes 20 minutes.
 */
import { setTimeout } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { Tables } from '../../../src/api/table/tables.ts';
import { createTransactionServices } from '../../../src/api/transaction/transactions.ts';
import { TableGroups } from '../../../src/services/metadata/tableGroups.ts';
import { ItemClient } from '../../../src/services/requests/itemClient.ts';
import type { LedgerEntry } from '../../../src/services/transactions/steps.ts';
import { machineUs, realClock, wallMs } from '../../../src/platform/clock.ts';
import { sendRequest } from '../api/startedEndpoint.ts';
import { Bank } from '../../simulation/bank.ts';
import { createBank } from '../../simulation/bankRequests.ts';
import { SeededRandom } from '../../simulation/seededRandom.ts';
import type { EndpointResponse } from '../../simulation/simulatedEndpoint.ts';
import { startEndpointProcess } from './endpointProcess.ts';
import type { EndpointProcess } from './endpointProcess.ts';
import { startProcessRegion } from './processRegion.ts';
import type { ProcessRegion } from './processRegion.ts';
import { isLong } from '../../tier.ts';

const runs = Array.from({ length: isLong ? 200 : 5 }, (_, i) => i + 1);
const pollOptions = { timeout: 60_000 };

let region: ProcessRegion;
const coordinators: EndpointProcess[] = [];
/** For each run, the number of transactions that the surviving coordinator recovered. */
const recoveries: number[] = [];

async function startCoordinator(): Promise<void> {
  coordinators.push(await startEndpointProcess(region, ['--no-throttle']));
}

async function sendTo(
  { url }: EndpointProcess,
  operation: string,
  request: object,
): Promise<EndpointResponse> {
  const response = await sendRequest(url, operation, JSON.stringify(request)).catch(
    () => undefined,
  );
  if (response === undefined) return { error: 'gone', json: {} };
  const { status, json } = response;
  return status === 200
    ? { json }
    : { json, error: String(json['__type']).replace(/^.*#|Exception$/g, '') };
}

/**
 * Returns the transactions that the ledger, the table of transaction states, lists as unfinished.
 */
function unfinishedTransactions(): Promise<readonly LedgerEntry[]> {
  const items = new ItemClient(region.client, 1);
  const groups = new TableGroups(items, { onDemandGroupCount: 1, wake: () => undefined });
  const dependencies = { items, groups, clock: realClock, nowMs: wallMs };
  return createTransactionServices(
    { ...dependencies, tables: new Tables(dependencies) },
    () => undefined,
  ).sweep.listAllRunning();
}

async function recoveredBy({ url }: EndpointProcess): Promise<number> {
  const page = await fetch(`${url}health`);
  return ((await page.json()) as { transactions: { recovered: number } }).transactions.recovered;
}

beforeAll(async () => {
  region = await startProcessRegion({ groups: 1 });
  await startCoordinator();
  expect(await sendTo(coordinators[0]!, 'CreateTable', createBank)).not.toHaveProperty('error');
});
afterAll(async () => {
  for (const { kill } of coordinators) await kill();
  await region.close();
});

it.each(runs)(
  'a bank conserves money, stays serializable and leaves no lock when a coordinator is killed (seed %i)',
  async (seed) => {
    await startCoordinator();
    const random = new SeededRandom(seed);
    const failures: string[] = [];
    const bank = new Bank({
      name: `run${seed}`,
      random,
      ask: (operation, request) => sendTo(random.pick(coordinators), operation, request),
      nowUs: machineUs,
      wait: (us) => setTimeout(us / 1_000),
      fail: (reason) => failures.push(reason),
    });
    const endAt = isLong ? 500 : 200;
    const killAt = random.between(0.2 * endAt, 0.6 * endAt);
    let calls = 0;
    const runClient = async (): Promise<void> => {
      while ((calls += 1) < endAt) {
        if (calls === killAt && seed % 4 === 1)
          region.kill(random.pick(['n1', 'n2', 'n3']), 'SIGKILL');
        if (calls === killAt) await coordinators.shift()!.kill();
        await bank.call();
      }
    };
    await Promise.all(Array.from({ length: 8 }, runClient));
    await expect.poll(unfinishedTransactions, pollOptions).toEqual([]);
    // Audit only once. A request that hits a lock triggers its recovery, so a retry would hide a
    // leaked lock.
    expect(await bank.audit()).toBe(true);
    expect(await bank.checkLiveness()).toBeUndefined();
    expect([failures, bank.judge()]).toEqual([[], undefined]);
    recoveries.push(await recoveredBy(coordinators[0]!));
  },
);

// A single kill may well fall between two transactions.
it('at least one kill interrupted a transaction', () => {
  const runsWithRecovery = recoveries.filter((count) => count > 0).length;
  console.log(`${runsWithRecovery} of ${recoveries.length} kills left transactions to recover`);
  expect(runsWithRecovery).toBeGreaterThan(0);
});
