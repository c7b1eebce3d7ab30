/** The bank finds what a store does wrong: each fault is planted between it and a right one. */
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

/** Its first calls have transfers, and claims of names. */
const seed = 27;
let banks = 0;

/** All that is found wrong, where each transaction of a kind meets a fault. */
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
  ['rename', 'whose answers are lost', unanswered, done, /^$/],
  ['rename', 'that are never answered nor done', broken, done, /^$/],
  ['rename', 'that are acknowledged and dropped', dropped, done, /does not have .* claimed/],
  ['rename', 'that are cancelled and done', disowned, done, / has .* claimed 0 times/],
  [
    'rename',
    'that are dropped where all is calm',
    done,
    dropped,
    /^no rename takes effect\n.*names is no right one: violation/,
  ],
  ['transfer', 'that are all cancelled', cancelled, cancelled, /^no transfer commits$/],
  ['transfer', 'that all fail', broken, broken, /^no transfer commits$/],
  ['transfer', 'that are dropped where all is calm', done, dropped, /no right one: violation/],
] as const)('judges %ss %s', async (kind, _how, busy, calm, wrong) => {
  expect(await found(kind, busy, calm)).toMatch(wrong);
});
