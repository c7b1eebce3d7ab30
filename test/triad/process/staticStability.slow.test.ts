/**
 * Tests static stability on real processes: client requests keep succeeding while the metadata
 * service (m1), which tells endpoints where partitions are, or the control plane is down. In the
 * metadata service's status, `asked` counts the queries that it has received, and `digest` is a
 * checksum of its routing data.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pino from 'pino';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { startDevRegion } from '../../../src/services/local/devRegion.ts';
import type { DevRegion } from '../../../src/services/local/devRegion.ts';
import { freePorts } from '../../../src/services/local/freePorts.ts';
import type { MetadataStatus } from '../../../src/services/metadata/metadataProcess.ts';
import { fetchPage } from '../../../src/services/region/fetchPage.ts';
import { sendSigned } from '../api/startedEndpoint.ts';

const host = '127.0.0.1';
const folder = mkdtempSync(join(tmpdir(), 'triad-gone-'));
const pollOptions = { timeout: 60_000, interval: 100 };
const TableName = 'music';
let region: DevRegion;
let url: string;

beforeAll(async () => {
  const [controlPort = 0, port = 0] = await freePorts(2, host);
  url = `http://${host}:${port}/`;
  region = await startDevRegion({
    folder,
    groups: 1,
    inMemory: true,
    controlPort,
    hasMetadata: true,
    endpoint: { port, auth: true },
    logger: pino({ level: 'silent' }),
    program: [process.execPath, join(import.meta.dirname, '../../../dist/src/main.js')],
  });
});
afterAll(async () => {
  await region.close();
  rmSync(folder, { recursive: true });
});

async function send(
  operation: string,
  request: object,
): Promise<Readonly<Record<string, unknown>>> {
  const body = JSON.stringify({ TableName, ...request });
  const { status, json } = await sendSigned(url, operation, body);
  expect([operation, status, json]).toEqual([operation, 200, json]);
  return json;
}

/** A counter that makes every written value unique, so that a lost write is detected. */
let plays = 0;

async function writeAndRead(count: number): Promise<void> {
  for (let i = 0; i < count; i += 1) {
    const Item = { id: { S: `${i}` }, plays: { N: `${(plays += 1)}` } };
    await send('PutItem', { Item });
    const read = await send('GetItem', { Key: { id: Item.id }, ConsistentRead: true });
    expect(read).toEqual({ Item });
  }
}

const metadataStatus = async (): Promise<MetadataStatus> =>
  (await fetchPage(region.region.metadata![0]!.http, '/status')) as MetadataStatus;

beforeAll(async () => {
  await send('CreateTable', {
    BillingMode: 'PAY_PER_REQUEST',
    AttributeDefinitions: [{ AttributeName: 'id', AttributeType: 'S' }],
    KeySchema: [{ AttributeName: 'id', KeyType: 'HASH' }],
  });
  await vi.waitFor(async () => {
    await writeAndRead(1);
    const { partitions, asked } = await metadataStatus();
    expect([partitions, asked > 0]).toEqual([3, true]);
  }, pollOptions);
});

async function waitForMetadataRecovery(digest: MetadataStatus['digest']): Promise<void> {
  await vi.waitFor(async () => {
    await writeAndRead(1);
    expect(await metadataStatus()).toMatchObject({ digest, partitions: 3 });
    expect((await metadataStatus()).asked).toBeGreaterThan(0);
  }, pollOptions);
}

it(
  'a region keeps serving without the metadata service, and queries and updates it once it is back',
  { tags: 'full' },
  async () => {
    const { digest } = await metadataStatus();
    await region.halt('m1');
    await writeAndRead(20);
    region.resume('m1');
    await waitForMetadataRecovery(digest);
  },
);

it('a region keeps serving without the control plane, and keeps querying the metadata service', async () => {
  await region.halt('control');
  const { asked } = await metadataStatus();
  await writeAndRead(20);
  await vi.waitFor(
    async () => expect((await metadataStatus()).asked).toBeGreaterThanOrEqual(asked + 40),
    pollOptions,
  );
});

it(
  'a region keeps serving without either service, and refills the metadata service without the control plane',
  { tags: 'full' },
  async () => {
    const { digest } = await metadataStatus();
    for (const role of ['m1', 'control']) await region.halt(role);
    await writeAndRead(5);
    region.resume('m1');
    await waitForMetadataRecovery(digest);
  },
);
