/**
 * Checks that the bank workload detects a faulty store. Each fault is injected between the workload
 * and a correct endpoint.
 *
 * The workload runs two kinds of transactions: a transfer moves money between accounts, and a
 * rename changes the pair of items that link a user to a name.
 */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { sendRequest, startedEndpoint } from '../api/startedEndpoint.ts';
import type { StartedEndpoint } from '../api/startedEndpoint.ts';
import { Bank } from '../../simulation/bank.ts';
import { createBank } from '../../simulation/bankRequests.ts';
import { SeededRandom } from '../../simulation/seededRandom.ts';
import type { EndpointResponse } from '../../simulation/simulatedEndpoint.ts';

let endpoint: StartedEndpoint;

async function sendToEndpoint(operation: string, request: object): Promise<EndpointResponse> {
  const { status, json } = await sendRequest(endpoint.url, operation, JSON.stringify(request));
  if (status === 200) return { json };
  return { json, error: String(json['__type']).replace(/^.*#|Exception$/g, '') };
}

beforeAll(async () => {
  endpoint = await startedEndpoint();
  expect(await sendToEndpoint('CreateTable', createBank)).not.toHaveProperty('error');
});
afterAll(() => endpoint.close());

type Fault = (request: object) => Promise<EndpointResponse>;

const applyAndAcknowledge: Fault = (request) => sendToEndpoint('TransactWriteItems', request);
const dropAndAcknowledge: Fault = () => Promise.resolve({ json: {} });
const dropAndReportCancelled: Fault = () =>
  Promise.resolve({ json: {}, error: 'TransactionCanceled' });
const dropAndReportError: Fault = () => Promise.resolve({ json: {}, error: 'InternalServerError' });
const applyAndReportError: Fault = (request) =>
  applyAndAcknowledge(request).then(dropAndReportError);
const applyAndReportCancelled: Fault = (request) =>
  applyAndAcknowledge(request).then(dropAndReportCancelled);

/** With this seed, the first calls include both transfers and renames. */
const seed = 27;
let bankCount = 0;

/**
 * Runs the workload and returns the failures that it reports. Every transaction of the given kind
 * is handled by `workloadFault` during the workload, and by `finalFault` during the final checks.
 */
async function findFailures(
  kind: 'transfer' | 'rename',
  workloadFault: Fault,
  finalFault: Fault,
): Promise<string> {
  const failures: (string | undefined)[] = [];
  let [fault, nowUs] = [workloadFault, 0];
  const bank = new Bank({
    name: `bank${(bankCount += 1)}`,
    random: new SeededRandom(seed),
    ask: (operation, request) => {
      // Only renames mention the attribute `partner`, and only transfers mention `money`.
      const isOfKind = JSON.stringify(request).includes(kind === 'rename' ? 'partner' : 'money');
      const isFaulty = operation === 'TransactWriteItems' && isOfKind;
      return isFaulty ? fault(request) : sendToEndpoint(operation, request);
    },
    nowUs: () => (nowUs += 1),
    wait: () => Promise.resolve(),
    fail: (failure) => failures.push(failure),
  });
  for (let i = 0; i < 12; i += 1) await bank.call();
  await expect.poll(() => bank.audit(), { timeout: 60_000 }).toBe(true);
  fault = finalFault;
  failures.push(await bank.checkLiveness(), bank.judge());
  return failures.filter((failure) => failure !== undefined).join('\n');
}

it.each([
  ['rename', 'whose responses are lost', applyAndReportError, applyAndAcknowledge, /^$/],
  ['rename', 'that fail without being applied', dropAndReportError, applyAndAcknowledge, /^$/],
  [
    'rename',
    'that are acknowledged and dropped',
    dropAndAcknowledge,
    applyAndAcknowledge,
    /does not have .* claimed/,
  ],
  [
    'rename',
    'that are cancelled but applied',
    applyAndReportCancelled,
    applyAndAcknowledge,
    / has .* claimed 0 times/,
  ],
  [
    'rename',
    'that are dropped during the final checks',
    applyAndAcknowledge,
    dropAndAcknowledge,
    /^no rename takes effect\n.*names is invalid: violation/,
  ],
  [
    'transfer',
    'that are all cancelled',
    dropAndReportCancelled,
    dropAndReportCancelled,
    /^no transfer commits$/,
  ],
  ['transfer', 'that all fail', dropAndReportError, dropAndReportError, /^no transfer commits$/],
  [
    'transfer',
    'that are dropped during the final checks',
    applyAndAcknowledge,
    dropAndAcknowledge,
    /is invalid: violation/,
  ],
] as const)(
  'gives the right verdict for %ss %s',
  { tags: 'full' },
  async (kind, _how, workloadFault, finalFault, expected) => {
    expect(await findFailures(kind, workloadFault, finalFault)).toMatch(expected);
  },
);
