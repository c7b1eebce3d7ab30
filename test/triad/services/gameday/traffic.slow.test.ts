/**
 * Checks that the traffic of a game day (triad's outage drill) detects a faulty store. Its
 * simulated customers place orders, transfer money between bank accounts, and `visit`, which
 * increments a counter. Each test injects a fault between the traffic and a correct store.
 *
 * Failures are named after the check that found them: `lost` for a lost acknowledged write,
 * `answers` for a wrong response, and `books` for a failed audit of the bank's records.
 */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { Bank, bankTable } from '../../../../src/services/gameday/bank.ts';
import type { Customer } from '../../../../src/services/gameday/customer.ts';
import { SeededRandom } from '../../../../src/services/gameday/seededRandom.ts';
import { createEndpointClient } from '../../../../src/services/gameday/endpointCalls.ts';
import type {
  EndpointResponse,
  Call,
  EndpointClient,
} from '../../../../src/services/gameday/endpointCalls.ts';
import { Findings } from '../../../../src/services/gameday/findings.ts';
import { Orders, ordersTable } from '../../../../src/services/gameday/orders.ts';
import { layOutHosts, chooseOutage } from '../../../../src/services/gameday/outages.ts';
import { Traffic } from '../../../../src/services/gameday/traffic.ts';
import { Waiter } from '../../../../src/services/gameday/waiter.ts';
import { realClock } from '../../../../src/platform/clock.ts';
import { startedEndpoint } from '../../api/startedEndpoint.ts';
import type { StartedEndpoint } from '../../api/startedEndpoint.ts';

let endpoint: StartedEndpoint;
let endpointClient: EndpointClient;
beforeAll(async () => {
  endpoint = await startedEndpoint();
  endpointClient = createEndpointClient({
    host: '127.0.0.1',
    port: Number(new URL(endpoint.url).port),
  });
  await endpointClient.call('CreateTable', ordersTable('orders'));
});
afterAll(async () => {
  await endpointClient.close();
  await endpoint.close();
});

const okResponse: EndpointResponse = { outcome: 'ok', body: {} };
const acknowledgeWithoutApplying: Call = () => Promise.resolve(okResponse);
const applyWithoutResponding: Call = async (...request) => {
  await endpointClient.call(...request);
  return { outcome: 'unknown', body: {} };
};

/** Creates a customer whose next requests are handled by `faults`, one request each. */
function newCustomer(name: string, faults: Call[]): Customer {
  const waiter = new Waiter(realClock, new AbortController().signal, 120_000);
  const call: Call = (...request) => (faults.shift() ?? endpointClient.call)(...request);
  return { name, random: new SeededRandom(1, name), call, waiter, findings: new Findings() };
}

const failuresOf = ({ findings }: Customer): readonly string[] =>
  findings.results.flatMap(({ check, examples }) => examples.map((text) => `${check}: ${text}`));

it.each(['read', 'change', 'remove'] as const)('detects a lost update on %s', async (action) => {
  const faults: Call[] = [];
  const customer = newCustomer(action, faults);
  const orders = new Orders(customer, 'orders');
  await orders.place();
  faults.push(acknowledgeWithoutApplying);
  await orders.change();
  await orders[action]();
  await orders.read();
  expect(failuresOf(customer)).toEqual([
    expect.stringMatching(/^lost: .* version 2 was acknowledged, but version 1 was read$/),
  ]);
});

it('treats a write whose response was lost as applied, not as a fault', async () => {
  const faults = [applyWithoutResponding];
  const customer = newCustomer('patient', faults);
  const orders = new Orders(customer, 'orders');
  await orders.place();
  faults.push(applyWithoutResponding);
  await orders.change();
  await orders.list();
  expect(failuresOf(customer)).toEqual([]);
  expect([...orders.acknowledged.values()]).toMatchObject([{ version: { N: '2' } }]);
});

it.each(['place', 'change', 'remove'] as const)(
  'detects a condition that holds but is reported as failed, on %s',
  async (action) => {
    const faults: Call[] = [];
    const customer = newCustomer(`refused-${action}`, faults);
    const orders = new Orders(customer, 'orders');
    if (action !== 'place') await orders.place();
    const [Item] = orders.acknowledged.values();
    const error = 'ConditionalCheckFailedException';
    faults.push(() =>
      Promise.resolve({ outcome: 'refused', error, body: { ...(Item && { Item }) } }),
    );
    await orders[action]();
    expect(failuresOf(customer)).toEqual([
      expect.stringMatching(/^answers: .* which satisfies it$/),
    ]);
  },
);

/**
 * Returns a call that cancels a transaction for these reasons. A number stands for a condition that
 * failed on that balance.
 */
function cancelWithReasons(...reasons: readonly (string | number)[]): Call {
  const CancellationReasons = reasons.map((reason) =>
    typeof reason === 'string'
      ? { Code: reason }
      : { Code: 'ConditionalCheckFailed', Item: { balance: { N: `${reason}` } } },
  );
  const error = 'TransactionCanceledException';
  return () => Promise.resolve({ outcome: 'refused', error, body: { CancellationReasons } });
}

it.each([
  ['an insufficient balance', cancelWithReasons(0, 'None', 'None'), []],
  ['a sufficient balance', cancelWithReasons(1_000, 'None', 'None'), ['answers']],
  ['a missing account', cancelWithReasons('ConditionalCheckFailed', 'None', 'None'), ['answers']],
  ['the receiver', cancelWithReasons('None', 0, 'None'), ['answers']],
] as const)(
  'reports the expected failures for a transfer whose condition failed on %s',
  async (_what, fault, expectedChecks) => {
    const customer = newCustomer('banker', [fault]);
    await new Bank('refusing').transfer(customer);
    expect(failuresOf(customer).map((text) => text.split(':')[0])).toEqual(expectedChecks);
  },
);

it('does not finish a game day in which no transfer commits', async () => {
  const conflict = cancelWithReasons('TransactionConflict', 'None', 'None');
  const call: Call = (operation, input) =>
    (operation === 'TransactWriteItems' ? conflict : endpointClient.call)(operation, input);
  const waiter = new Waiter(realClock, new AbortController().signal, 0);
  const traffic = new Traffic({ call, seed: 1, clients: 0, waiter, findings: new Findings() });
  await expect(traffic.stop()).rejects.toThrow('no transfer commits');
});

const partiallyApplied: Call = (operation, input) => {
  const { TransactItems: transactItems } = input as { TransactItems: object[] };
  return endpointClient.call(operation, { TransactItems: transactItems.slice(1) });
};
const appliedTwice: Call = (...request) =>
  endpointClient.call(...request).then(() => endpointClient.call(...request));

it.each([
  ['transfer', 'whose answer was lost', applyWithoutResponding, []],
  ['transfer', 'that was lost', acknowledgeWithoutApplying, ['lost']],
  ['transfer', 'that was done in part', partiallyApplied, ['books', 'books']],
  ['visit', 'that was lost', acknowledgeWithoutApplying, ['lost']],
  ['visit', 'that was done twice', appliedTwice, ['books']],
] as const)(
  'reports the expected failures for a %s %s',
  { tags: 'full' },
  async (action, faultDescription, fault, expectedChecks) => {
    const TableName = `${action} ${faultDescription}`.replaceAll(' ', '-');
    const faults: Call[] = [];
    const customer = newCustomer('banker', faults);
    const bank = new Bank(TableName);
    await endpointClient.call('CreateTable', bankTable(TableName));
    await bank.open(customer);
    faults.push(fault);
    await bank[action](customer);
    // `count` checks the total of all accounts, and returns false if it could not read them.
    await expect.poll(() => bank.count(customer), { timeout: 60_000 }).toBe(true);
    const { body } = await endpointClient.call('Scan', { TableName, ConsistentRead: true });
    bank.audit(body.Items ?? [], customer.findings);
    expect(failuresOf(customer).map((text) => text.split(':')[0])).toEqual(expectedChecks);
  },
);

it('generates the same outages from the same seed: nodes, racks, zones and the region', () => {
  const hosts = layOutHosts(9);
  const outagesOf = (seed: number, dayHosts = hosts) => {
    const random = new SeededRandom(seed, 'outages');
    return Array.from({ length: 200 }, (_, i) => chooseOutage(i + 1, dayHosts, random));
  };
  expect(outagesOf(1)).toEqual(outagesOf(1));
  expect(outagesOf(1)).not.toEqual(outagesOf(2));
  const nodesByOutage = new Map(outagesOf(1).map(({ name, nodes }) => [name, nodes.join()]));
  expect(nodesByOutage.size).toBe(9 + 6 + 3 + 1);
  expect(['z2/r1', 'z2/r2', 'z2'].map((name) => nodesByOutage.get(name))).toEqual([
    'n2,n5',
    'n8',
    'n2,n5,n8',
  ]);
  const hostsWithoutRacks = hosts.map(({ rack: _, ...host }) => host);
  expect(outagesOf(1, hostsWithoutRacks).filter(({ kind }) => kind === 'rack')).toEqual([]);
});
