/**
 * `3d5b59af/strandedChildren.tar.gz` is a region that release 0.4.0 wrote. Its table `orders` holds the
 * keys below, and was split twice while n3 was down. Each time, n3 then built a copy of the child, which
 * displaced its member. The first copy was filled, and the second is empty. Without n1, neither child has
 * a majority until n3 starts the displaced members.
 */
import { execa } from 'execa';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { withFreePorts } from '../../src/services/local/withFreePorts.ts';
import { readRegion } from '../../src/services/region/regionConfig.ts';
import { connect } from '../../src/services/requests/client.ts';
import { openPlacedTable } from '../triad/process/placedTable.ts';
import { main } from '../triad/process/processRegion.ts';
import { unpack } from './unpack.ts';

const release = '3d5b59af';
const keys = Array.from({ length: 16 }, (_, i) => `key ${i}`);
const eventually = <T>(check: () => Promise<T>): Promise<T> =>
  vi.waitFor(check, { timeout: 60_000, interval: 250 });

it(
  'heals children that an empty and a filled copy have stranded',
  { timeout: 300_000 },
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'triad-stranded-'));
    unpack(`${release}/strandedChildren.tar.gz`, folder);
    const config = join(folder, 'region.json');
    const region = await withFreePorts(await readRegion(config));
    writeFileSync(config, JSON.stringify(region));
    const nodes = ['n2', 'n3'].map((node) =>
      execa(process.execPath, [main, 'node', '--config', config, '--node', node], {
        env: { TRIAD_LOG: 'silent' },
        reject: false,
      }),
    );
    const client = connect(region.nodes, region.groups.length, { timeoutMs: 20_000 });
    onTestFinished(async () => {
      client.close();
      for (const node of nodes) node.kill('SIGKILL');
      await Promise.all(nodes);
      rmSync(folder, { recursive: true });
    });
    const table = await eventually(() => openPlacedTable(client, region, 'orders'));
    onTestFinished(() => table.close());
    const readAll = () => Promise.all(keys.map((key) => table.client.get(key)));

    expect(await eventually(readAll)).toEqual(keys.map(() => release));
    // While n1 is down, every write needs the vote of n3.
    for (const key of keys) await table.client.put(key, 'healed');
    expect(await readAll()).toEqual(keys.map(() => 'healed'));
  },
);
