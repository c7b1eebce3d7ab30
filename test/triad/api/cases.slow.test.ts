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
import { indexReads, sharedGlobalIndexTables } from './cases/indexReads.ts';
import { insights } from './cases/insights.ts';
import { inputs } from './cases/inputs.ts';
import { indexUpdates } from './cases/indexUpdates.ts';
import { keyConditions } from './cases/keyConditions.ts';
import { localIndexes, sharedLocalIndexTables } from './cases/localIndexes.ts';
import { numbersAndKeys } from './cases/numbersAndKeys.ts';
import { olderConditions } from './cases/olderConditions.ts';
import { olderRequests } from './cases/olderRequests.ts';
import { paths } from './cases/paths.ts';
import { policies, sharedPolicyTables } from './cases/policies.ts';
import { reads } from './cases/reads.ts';
import { selections } from './cases/selections.ts';
import { statements } from './cases/statements.ts';
import { refusedExpressions } from './cases/refusedExpressions.ts';
import { refusedPlaceholders } from './cases/refusedPlaceholders.ts';
import { refusedRequests } from './cases/refusedRequests.ts';
import { tableDescriptions } from './cases/tableDescriptions.ts';
import { tableLimits } from './cases/tableLimits.ts';
import { sharedTables, tables } from './cases/tables.ts';
import { tableSettings } from './cases/tableSettings.ts';
import { timeToLive } from './cases/timeToLive.ts';
import { unusedFeatures } from './cases/unusedFeatures.ts';
import { updates } from './cases/updates.ts';
import { values } from './cases/values.ts';
import { vectorIndexes } from './cases/vectorIndexes.ts';
import { sharedVectorTables } from './cases/vectorBuilders.ts';
import { vectorSearches } from './cases/vectorSearches.ts';
import { wrongTypes } from './cases/wrongTypes.ts';
import { sendRequest as sendUnsigned, sendSigned, startedEndpoint } from './startedEndpoint.ts';
import type { StartedEndpoint } from './startedEndpoint.ts';

const externalUrl = process.env['DYNAMODB_URL'];
const send = externalUrl === undefined ? sendUnsigned : sendSigned;

let endpoint: Pick<StartedEndpoint, 'url' | 'warnings' | 'close'>;
beforeAll(async () => {
  endpoint =
    externalUrl === undefined
      ? await startedEndpoint()
      : { url: externalUrl, warnings: [], close: () => Promise.resolve() };
  for (const table of [
    ...sharedTables,
    ...sharedLocalIndexTables,
    ...sharedGlobalIndexTables,
    ...sharedVectorTables,
    ...sharedPolicyTables,
  ]) {
    const { json } = await send(endpoint.url, 'CreateTable', JSON.stringify(table));
    const { TableDescription: created } = json as { TableDescription?: { TableName: string } };
    if (created !== undefined) await waitUntilActive(created.TableName);
  }
});

it('runs against dynalite or DynamoDB Local', async ({ skip }) => {
  skip(externalUrl === undefined, 'DYNAMODB_URL is not set: see docs/triad/differences.md');
  const { json } = await send(endpoint.url, 'ListTables', '{}');
  expect(json['TableNames']).toContain('plain');
});
afterAll(async () => {
  await endpoint.close();
  expect(endpoint.warnings).toEqual([]);
});

const polling = { timeout: 20_000, interval: 10 };

/** Polls until the table is active, as AWS requires of clients. */
async function waitUntilActive(TableName: string): Promise<void> {
  const status = async (): Promise<unknown> => {
    const { json } = await send(endpoint.url, 'DescribeTable', JSON.stringify({ TableName }));
    return (json['Table'] as { readonly TableStatus: string }).TableStatus;
  };
  const expectActive = async (): Promise<void> => expect(await status()).toBe('ACTIVE');
  await vi.waitFor(expectActive, polling);
}

const validationErrorPrefix = '1 validation error detected: ';
const prefixingOperations = ['PutItem', 'UpdateItem', 'DeleteItem', 'Query'];

let caseCount = 0;

async function runCase({
  steps,
  response: expectedResponse,
  partialResponse: expectedFields,
  expectedError,
  isEventual,
}: Case): Promise<void> {
  caseCount += 1;
  const key = `case${String(caseCount).padStart(4, '0')}`;
  const withUniqueKey = (json: object): string =>
    JSON.stringify(json).replaceAll('"KEY"', `"${key}"`);
  const runStep = ([operation, request]: Step) =>
    send(endpoint.url, operation, withUniqueKey(request));
  for (const step of steps.slice(0, -1)) {
    const { json } = await runStep(step);
    expect(json).not.toHaveProperty('__type');
    const { TableDescription: table } = json as { TableDescription?: { TableName: string } };
    if (step[0] === 'CreateTable') await waitUntilActive(table!.TableName);
  }
  const checkLastStep = async (): Promise<void> => {
    const { status, json } = await runStep(steps.at(-1)!);
    if (expectedResponse !== undefined)
      expect(json).toEqual(JSON.parse(withUniqueKey(expectedResponse)));
    if (expectedFields !== undefined) expect(json).toMatchObject(expectedFields);
    if (expectedError === undefined) return;
    const [name, message = ''] = expectedError;
    expect([status, String(json['__type']).split('#')[1]]).toEqual([400, name]);
    const actualMessage = String(json['message'] ?? json['Message']);
    // Not every AWS region adds this prefix. requestRules.slow.test.ts checks which of triad's errors
    // have it.
    const hasPrefix =
      actualMessage.startsWith(validationErrorPrefix + message) &&
      prefixingOperations.includes(steps.at(-1)![0]);
    if (!hasPrefix) expect(actualMessage.slice(0, message.length)).toBe(message);
  };
  await (isEventual ? vi.waitFor(checkLastStep, polling) : checkLastStep());
}

const casesByTopic: Readonly<Record<string, readonly Case[]>> = {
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
describe.each(Object.entries(casesByTopic))('%s', (_, cases) => {
  it.each(cases.map((each) => [each.title, each] as const))('%s', (_title, each) => runCase(each));
});
