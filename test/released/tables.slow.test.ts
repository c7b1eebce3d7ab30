/**
 * A release's `tables.tar.gz` is a region that it wrote and stopped. Its table has a local and a global
 * index, a stream and continuous backups. The orders a to d were put, a transaction paid a and b, and a
 * backup was taken. Then the table was split and scrubbed, and d was deleted.
 */
import { DynamoDB } from '@aws-sdk/client-dynamodb';
import type { AttributeValue } from '@aws-sdk/client-dynamodb';
import { DynamoDBStreams } from '@aws-sdk/client-dynamodb-streams';
import { execa } from 'execa';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { withFreePorts } from '../../src/services/local/withFreePorts.ts';
import { readRegion } from '../../src/services/region/regionConfig.ts';
import { clientConfig } from '../triad/api/officialClient.ts';
import { startEndpointProcess, main } from '../triad/process/endpointProcess.ts';
import type { EndpointProcess } from '../triad/process/endpointProcess.ts';
import { startProcessRegion } from '../triad/process/processRegion.ts';
import type { ProcessRegion } from '../triad/process/processRegion.ts';
import { unpack } from './unpack.ts';
import { deferredIf } from '../tier.ts';

const releases = ['8e5fea97', 'e0f6f556', '3d5b59af', '56a2622f', 'bc2104fab'];
const TableName = 'orders';
const waitOptions = { timeout: 120_000, interval: 250 };

async function unpackRegion(release: string, folder: string): Promise<void> {
  unpack(`${release}/tables.tar.gz`, folder);
  const config = join(folder, 'region.json');
  writeFileSync(config, JSON.stringify(await withFreePorts(await readRegion(config))));
}

type Item = Record<string, AttributeValue>;
const order = (id: string, state: string): Item => ({
  id: { S: id },
  line: { S: '1' },
  state: { S: state },
});
const describeOrders = (items: readonly Item[] = []): string[] =>
  items.map((item) => `${item['id']?.S} ${item['state']?.S}`).sort();

it.each(releases)(
  'restores the archive of %s from its snapshots, and proves from its checkpoints (completeness marks) that nothing is missing',
  async (release) => {
    const [from, data] = ['from', 'data'].map((name) =>
      mkdtempSync(join(tmpdir(), `triad-${name}-`)),
    ) as [string, string];
    onTestFinished(() => [from, data].forEach((folder) => rmSync(folder, { recursive: true })));
    await unpackRegion(release, from);
    const objects = readdirSync(join(from, 'archive'), { recursive: true }).join(' ');
    expect(objects).toMatch(/complete-/);
    expect(objects).toMatch(/\.snapshot-/);
    const args = [main, 'restore', '--from', from, '--data', data, '--to', 'latest'];
    const { stdout, stderr } = await execa(process.execPath, args);
    expect(stdout).toMatch(/^Restored \d+ groups/m);
    expect(stderr).not.toContain('cannot prove');
  },
);

// The releases between the first and the last write the same formats.
for (const release of releases) {
  const isBetween = release !== releases[0] && release !== releases.at(-1);
  describe(`the running region of ${release}`, { ...deferredIf(isBetween), timeout: 300_000 }, () =>
    testRunningRegion(release),
  );
}

function testRunningRegion(release: string): void {
  let region: ProcessRegion;
  let endpoint: EndpointProcess;
  let db: DynamoDB;
  const scan = async (input: object = {}): Promise<string[]> =>
    describeOrders((await db.scan({ TableName, ...input })).Items);

  beforeAll(async () => {
    region = await startProcessRegion({
      groups: 1,
      prepare: (folder) => unpackRegion(release, folder),
    });
    endpoint = await startEndpointProcess(region);
    db = new DynamoDB({ ...clientConfig(endpoint.url), maxAttempts: 5 });
    await vi.waitFor(() => scan({ ConsistentRead: true }), waitOptions);
  }, 300_000);
  afterAll(async () => {
    await endpoint.kill();
    await region.close();
  });

  it.each([undefined, 'local', 'byState'])('has its items in the index %s', async (IndexName) => {
    expect(await scan({ IndexName })).toEqual(['a paid', 'b paid', 'c open']);
  });

  it('has replicas, snapshots and log segments that agree', async () => {
    const { stdout } = await execa(process.execPath, [
      main,
      'scrub',
      '--data',
      region.folder,
      '--json',
    ]);
    const { groups } = JSON.parse(stdout) as { groups: { verdict: string }[] };
    expect(new Set(groups.map(({ verdict }) => verdict))).toEqual(new Set(['equal']));
  });

  // Stream records expire, so only a new one can be expected.
  it('continues its transactions, its global index and its stream', async () => {
    const puts = ['a', 'c'].map((id) => ({ Put: { TableName, Item: order(id, 'sent') } }));
    await db.transactWriteItems({ TransactItems: puts });
    const { LatestStreamArn: StreamArn } = (await db.describeTable({ TableName })).Table!;
    const streams = new DynamoDBStreams(clientConfig(endpoint.url));
    await vi.waitFor(async () => {
      expect(await scan({ IndexName: 'byState' })).toEqual(['a sent', 'b paid', 'c sent']);
      const oldImages: Item[] = [];
      for (const { ShardId } of (await streams.describeStream({ StreamArn })).StreamDescription!
        .Shards!) {
        const { ShardIterator } = await streams.getShardIterator({
          StreamArn,
          ShardId,
          ShardIteratorType: 'TRIM_HORIZON',
        });
        for (const { dynamodb } of (await streams.getRecords({ ShardIterator })).Records!)
          if (dynamodb!.NewImage?.['state']?.S === 'sent')
            oldImages.push(dynamodb!.OldImage as Item);
      }
      expect(describeOrders(oldImages)).toEqual(['a paid', 'c open']);
    }, waitOptions);
  });

  it('restores its table backup', async () => {
    const [backup] = (await db.listBackups({ TableName })).BackupSummaries!;
    await db.restoreTableFromBackup({ BackupArn: backup!.BackupArn, TargetTableName: 'restored' });
    await vi.waitFor(async () => {
      const restored = await scan({ TableName: 'restored', ConsistentRead: true });
      expect(restored).toEqual(['a paid', 'b paid', 'c open', 'd open']);
    }, waitOptions);
  });
}
