/**
 * Backs up a region on disk, writes more data, and restores it. The restored region must
 * hold exactly the data from the time of the backup. subcommands.slow.test.ts backs up real processes.
 */
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import pino from 'pino';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { backUp } from '../../../src/services/backup/backup.ts';
import { listFilesRecursively } from '../../../src/services/backup/parts.ts';
import { restore } from '../../../src/services/backup/restore.ts';
import { freePorts } from '../../../src/services/local/freePorts.ts';
import { startInProcessRegion } from '../../../src/services/local/inProcessRegion.ts';
import { connect } from '../../../src/services/requests/client.ts';
import type { Client } from '../../../src/services/requests/client.ts';
import { isLong } from '../../tier.ts';

const limitMs = 240_000;
const groups = 2;
const keys = Array.from({ length: isLong ? 200 : 20 }, (_, i) => `key ${i}`);

const exportedFile = 'archive/buckets/files/AWSDynamoDB/1/data/a.json';

let root: string;
let data: string;
let backup: string;
let controlPort: number;
beforeAll(async () => {
  root = mkdtempSync(join(tmpdir(), 'triad-backup-'));
  data = join(root, 'region');
  backup = join(root, 'backup');
  [controlPort = 0] = await freePorts(1, '127.0.0.1');
});
afterAll(() => rmSync(root, { recursive: true }));

async function withRegion(folder: string, work: (client: Client) => Promise<void>) {
  const dev = await startInProcessRegion({
    folder,
    groups,
    controlPort,
    inMemory: false,
    leaseMs: 1_000,
    logger: pino({ level: 'silent' }),
  });
  const client = connect(dev.region.nodes, groups, { timeoutMs: 30_000 });
  try {
    await work(client);
  } finally {
    client.close();
    await dev.close();
  }
}

const putAll = (client: Client, value: string): Promise<unknown> =>
  Promise.all(keys.map((key) => client.put(key, value)));
const getAll = (client: Client): Promise<unknown[]> =>
  Promise.all(keys.map((key) => client.get(key)));

describe('a backup', () => {
  it(
    'is refused while the region runs, and succeeds once it is stopped',
    { timeout: limitMs },
    async () => {
      await withRegion(data, async (client) => {
        await putAll(client, 'before');
        await expect(backUp({ data, backup })).rejects.toThrow(
          /the region is running\. Stop all its nodes/,
        );
        expect(existsSync(backup)).toBe(false);
      });
      mkdirSync(dirname(join(data, exportedFile)), { recursive: true });
      writeFileSync(join(data, exportedFile), 'exported');
      const result = await backUp({ data, backup });
      expect(result).toEqual({ nodes: ['n1', 'n2', 'n3', 'l1'], missing: [] });
      await withRegion(data, (client) => putAll(client, 'after').then(() => undefined));
      await expect(backUp({ data, backup })).rejects.toThrow(/is not empty/);
    },
  );

  it(
    'restores the data from the time of the backup, without later writes',
    { timeout: limitMs },
    async () => {
      const restored = join(root, 'restored');
      await restore({ data: restored, backup });
      // A later test expects a start to make this folder private again.
      chmodSync(join(restored, 'n1/items'), 0o755);
      await withRegion(restored, async (client) => {
        expect(await getAll(client)).toEqual(keys.map(() => 'before'));
        await putAll(client, 'on');
        expect(await getAll(client)).toEqual(keys.map(() => 'on'));
      });
    },
  );

  it('restores the exported files', () => {
    expect(readFileSync(join(root, 'restored', exportedFile), 'utf8')).toBe('exported');
  });

  it.each(['region', 'region/n1/items', 'backup', 'restored', 'restored/n1/items'])(
    'leaves %s to its owner alone, whatever the umask',
    (folder) => expect(statSync(join(root, folder)).mode & 0o777).toBe(0o700),
  );

  it('with a corrupted or missing file cannot be restored', { timeout: limitMs }, async () => {
    const restoreTarget = join(root, 'none');
    const files = await listFilesRecursively(join(backup, 'n2'));
    for (const name of files) {
      const path = join(backup, 'n2', name);
      const bytes = readFileSync(path);
      if (bytes.length === 0) continue;
      const flipped = Buffer.from(bytes);
      flipped[bytes.length >> 1]! ^= 1;
      writeFileSync(path, flipped);
      await expect(restore({ data: restoreTarget, backup })).rejects.toThrow(/n2\/.* is damaged/);
      rmSync(path);
      await expect(restore({ data: restoreTarget, backup })).rejects.toThrow(/n2\/.* is missing/);
      writeFileSync(path, bytes);
      expect(existsSync(restoreTarget)).toBe(false);
    }
  });

  it('can be restored without a minority of its nodes, but not without a majority', async () => {
    rmSync(join(backup, 'n1.manifest'));
    const data = join(root, 'two');
    expect((await restore({ data, backup })).missing).toEqual(['n1']);
    rmSync(join(backup, 'n3.manifest'));
    const target = join(root, 'one');
    await expect(restore({ data: target, backup })).rejects.toThrow(/lacks n1, n3/);
    expect(existsSync(target)).toBe(false);
  });
});
