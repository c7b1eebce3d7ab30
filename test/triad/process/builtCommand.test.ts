/** Starts one region with the built `triad`. subcommands.slow.test.ts runs its other subcommands. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { plainTable } from '../api/officialClient.ts';
import { main } from './endpointProcess.ts';
import { startDev } from './startDev.ts';

it('writes and reads an item on real processes', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'triad-built-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const { client } = await startDev(main, ['--data', join(folder, 'region')]);
  const TableName = 'music';
  await client.createTable(plainTable(TableName));
  const status = async () => (await client.describeTable({ TableName })).Table?.TableStatus;
  await expect.poll(status, { timeout: 120_000, interval: 200 }).toBe('ACTIVE');

  const Key = { k: { S: 'song' } };
  const Item = { ...Key, plays: { N: '1' } };
  await client.putItem({ TableName, Item });
  expect(await client.getItem({ TableName, Key, ConsistentRead: true })).toMatchObject({ Item });
});
