/**
 * Checks that the bank workload detects a faulty store. Each fault is injected between the workload
 * and a correct endpoint.
 */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ask, startedEndpoint } from '../../api/startedEndpoint.ts';
import type { StartedEndpoint } from '../../api/startedEndpoint.ts';
import { Bank } from '../bank.ts';
import { createBank } from '../bankCalls.ts';
import { SeededRandom } from '../seededRandom.ts';
import type { Answered } from '../simulatedEndpoint.ts';

let endpoint: StartedEndpoint;

async function rightly(operation: string, request: object): Promise<Answered> {
  const { status, json } = await ask(endpoint.url, operation, JSON.stringify(request));
  if (status === 200) return { json };
  return { json, error: String(json['__type']).replace(/^.*#|Exception$/g, '') };
}

beforeAll(async () => {
  endpoint = await startedEndpoint();
  expect(await rightly('CreateTable', createBank)).not.toHaveProperty('error');
});
afterAll(() => endpoint.close());

type Fault = (request: object) => Promise<Answered>;

const done: Fault = (request) => rightly('TransactWriteItems', request);
const dropped: Fault = () => Promise.resolve({ json: {} });
const cancelled: Fault = () => Promise.resolve({ json: {}, error: 'TransactionCanceled' });
const broken: Fault = () => Promise.resolve({ json: {}, error: 'InternalServerError' });
const unanswered: Fault = (request) => done(request).then(broken);
const disowned: Fault = (request) => done(request).then(cancelled);

/** With this seed, the first calls include both transfers and renames. */
const seed = 27;
let banks = 0;

/**
 * Runs the workload and returns the failures that it reports. Every transaction of the given kind
 * suffers one fault during the workload, and the other during the final checks.
 */
async function found(kind: 'transfer' | 'rename', busy: Fault, calm: Fault): Promise<string> {
  const wrong: (string | undefined)[] = [];
  let [fault, nowUs] = [busy, 0];
  const bank = new Bank({
    name: `bank${(banks += 1)}`,
    random: new SeededRandom(seed),
    ask: (operation, request) => {
      const isOfKind = JSON.stringify(request).includes(kind === 'rename' ? 'partner' : 'money');
      const isHit = operation === 'TransactWriteItems' && isOfKind;
      return isHit ? fault(request) : rightly(operation, request);
    },
    nowUs: () => (nowUs += 1),
    wait: () => Promise.resolve(),
    fail: (why) => wrong.push(why),
  });
  for (let i = 0; i < 12; i += 1) await bank.call();
  await expect.poll(() => bank.audit(), { timeout: 60_000 }).toBe(true);
  fault = calm;
  wrong.push(await bank.undone(), bank.judge());
  return wrong.filter((why) => why !== undefined).join('\n');
}

it.each([
  ['rename', 'whose responses are lost', unanswered, done, /^$/],
  ['rename', 'that fail without being applied', broken, done, /^$/],
  ['rename', 'that are acknowledged and dropped', dropped, done, /does not have .* claimed/],
  ['rename', 'that are cancelled but applied', disowned, done, / has .* claimed 0 times/],
  [
    'rename',
    'that are dropped during the final checks',
    done,
    dropped,
    /^no rename takes effect\n.*names is invalid: violation/,
  ],
  ['transfer', 'that are all cancelled', cancelled, cancelled, /^no transfer commits$/],
  ['transfer', 'that all fail', broken, broken, /^no transfer commits$/],
  ['transfer', 'that are dropped during the final checks', done, dropped, /is invalid: violation/],
] as const)('checks %ss %s', async (kind, _how, busy, calm, expected) => {
  expect(await found(kind, busy, calm)).toMatch(expected);
});
