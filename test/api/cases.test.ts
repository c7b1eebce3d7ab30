/**
 * Checks the endpoint against AWS's documentation, with one case per statement. Set DYNAMODB_URL to
 * check another server instead, which must have no tables. See docs/triad/differences.md.
 */
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { answers } from './cases/answers.ts';
import type { Case, Step } from './cases/case.ts';
import { comparisons } from './cases/comparisons.ts';
import { conditions } from './cases/conditions.ts';
import { documents } from './cases/documents.ts';
import { indexedItems } from './cases/indexedItems.ts';
import { indexReads, sharedGlobal } from './cases/indexReads.ts';
import { insights } from './cases/insights.ts';
import { inputs } from './cases/inputs.ts';
import { indexUpdates } from './cases/indexUpdates.ts';
import { keyConditions } from './cases/keyConditions.ts';
import { localIndexes, sharedLocal } from './cases/localIndexes.ts';
import { numbersAndKeys } from './cases/numbersAndKeys.ts';
import { olderConditions } from './cases/olderConditions.ts';
import { olderRequests } from './cases/olderRequests.ts';
import { paths } from './cases/paths.ts';
import { policies, sharedPolicies } from './cases/policies.ts';
import { reads } from './cases/reads.ts';
import { selections } from './cases/selections.ts';
import { statements } from './cases/statements.ts';
import { refusedExpressions } from './cases/refusedExpressions.ts';
import { refusedPlaceholders } from './cases/refusedPlaceholders.ts';
import { refusedRequests } from './cases/refusedRequests.ts';
import { tableDescriptions } from './cases/tableDescriptions.ts';
import { tableLimits } from './cases/tableLimits.ts';
import { shared, tables } from './cases/tables.ts';
import { tableSettings } from './cases/tableSettings.ts';
import { timeToLive } from './cases/timeToLive.ts';
import { unusedFeatures } from './cases/unusedFeatures.ts';
import { updates } from './cases/updates.ts';
import { values } from './cases/values.ts';
import { vectorIndexes } from './cases/vectorIndexes.ts';
import { sharedVectors } from './cases/vectorParts.ts';
import { vectorSearches } from './cases/vectorSearches.ts';
import { wrongTypes } from './cases/wrongTypes.ts';
import { ask as sendUnsigned, askSigned, startedEndpoint } from './startedEndpoint.ts';
import type { StartedEndpoint } from './startedEndpoint.ts';

const other = process.env['DYNAMODB_URL'];
const ask = other === undefined ? sendUnsigned : askSigned;

let endpoint: Pick<StartedEndpoint, 'url' | 'warned' | 'close'>;
beforeAll(async () => {
  endpoint =
    other === undefined
      ? await startedEndpoint()
      : { url: other, warned: [], close: () => Promise.resolve() };
  for (const table of [
    ...shared,
    ...sharedLocal,
    ...sharedGlobal,
    ...sharedVectors,
    ...sharedPolicies,
  ]) {
    const { json } = await ask(endpoint.url, 'CreateTable', JSON.stringify(table));
    const { TableDescription: made } = json as { TableDescription?: { TableName: string } };
    if (made !== undefined) await isActive(made.TableName);
  }
});

it('runs against dynalite or DynamoDB Local', async ({ skip }) => {
  skip(other === undefined, 'DYNAMODB_URL is not set: see docs/triad/differences.md');
  const { json } = await ask(endpoint.url, 'ListTables', '{}');
  expect(json['TableNames']).toContain('plain');
});
afterAll(async () => {
  await endpoint.close();
  expect(endpoint.warned).toEqual([]);
});

const patience = { timeout: 20_000, interval: 10 };

/** Polls until the table is active, as AWS requires of clients. */
async function isActive(TableName: string): Promise<void> {
  const status = async (): Promise<unknown> => {
    const { json } = await ask(endpoint.url, 'DescribeTable', JSON.stringify({ TableName }));
    return (json['Table'] as { readonly TableStatus: string }).TableStatus;
  };
  const isThere = async (): Promise<void> => expect(await status()).toBe('ACTIVE');
  await vi.waitFor(isThere, patience);
}

const prefix = '1 validation error detected: ';
const prefixing = ['PutItem', 'UpdateItem', 'DeleteItem', 'Query'];

let cases = 0;

async function check({ steps, answer, part, refused, isEventual }: Case): Promise<void> {
  cases += 1;
  const key = `case${String(cases).padStart(4, '0')}`;
  const own = (json: object): string => JSON.stringify(json).replaceAll('"KEY"', `"${key}"`);
  const take = ([operation, request]: Step) => ask(endpoint.url, operation, own(request));
  for (const step of steps.slice(0, -1)) {
    const { json } = await take(step);
    expect(json).not.toHaveProperty('__type');
    const { TableDescription: table } = json as { TableDescription?: { TableName: string } };
    if (step[0] === 'CreateTable') await isActive(table!.TableName);
  }
  const checkLast = async (): Promise<void> => {
    const { status, json } = await take(steps.at(-1)!);
    if (answer !== undefined) expect(json).toEqual(JSON.parse(own(answer)));
    if (part !== undefined) expect(json).toMatchObject(part);
    if (refused === undefined) return;
    const [name, message = ''] = refused;
    expect([status, String(json['__type']).split('#')[1]]).toEqual([400, name]);
    const told = String(json['message'] ?? json['Message']);
    // Not every AWS region adds this prefix. requestRules.test.ts checks where triad does.
    const hasPrefix = told.startsWith(prefix + message) && prefixing.includes(steps.at(-1)![0]);
    if (!hasPrefix) expect(told.slice(0, message.length)).toBe(message);
  };
  await (isEventual ? vi.waitFor(checkLast, patience) : checkLast());
}

const groups: Readonly<Record<string, readonly Case[]>> = {
  tables,
  tableSettings,
  tableDescriptions,
  tableLimits,
  timeToLive,
  policies,
  insights,
  unusedFeatures,
  values,
  updates,
  conditions,
  reads,
  paths,
  keyConditions,
  olderConditions,
  olderRequests,
  localIndexes,
  indexUpdates,
  indexReads,
  indexedItems,
  vectorIndexes,
  vectorSearches,
  statements,
  selections,
  comparisons,
  refusedExpressions,
  refusedPlaceholders,
  numbersAndKeys,
  answers,
  refusedRequests,
  documents,
  wrongTypes,
  inputs,
};
describe.each(Object.entries(groups))('%s', (_, all) => {
  it.each(all.map((each) => [each.says, each] as const))('%s', (_title, each) => check(each));
});
