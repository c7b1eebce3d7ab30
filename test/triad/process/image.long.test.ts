/**
 * Builds and runs the Containerfile with Podman. The nodes must serve existing data as the image's
 * user, and exit cleanly when their containers are stopped. The test downloads an image and
 * packages.
 */
import { copyFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { execa } from 'execa';
import pino from 'pino';
import { expect, it, onTestFinished } from 'vitest';
import { freePorts } from '../../../src/services/local/freePorts.ts';
import { startInProcessRegion } from '../../../src/services/local/inProcessRegion.ts';
import type { RegionConfig } from '../../../src/services/region/regionConfig.ts';
import { connect } from '../../../src/services/requests/client.ts';

const repository = join(import.meta.dirname, '../../..');
const hasPodman = !(await execa('podman', ['--version'], { reject: false })).failed;

const podman = async (...args: string[]): Promise<string> => (await execa('podman', args)).stdout;

function createTempFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'triad-image-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

async function buildImage(): Promise<string> {
  const context = createTempFolder();
  const image = `localhost/${basename(context).toLowerCase()}`;
  await execa('npm', ['pack', '--pack-destination', context], { cwd: repository });
  copyFileSync(
    join(repository, 'docs/triad/operating/Containerfile'),
    join(context, 'Containerfile'),
  );
  await podman('build', '--network', 'host', '--tag', image, context);
  // `--force` also removes the image's containers.
  onTestFinished(async () => void (await podman('rmi', '--force', image)));
  return image;
}

/** Creates the region outside the containers, as an operator does on the first start. */
async function createRegion(folder: string): Promise<RegionConfig> {
  const [controlPort = 0] = await freePorts(1, '127.0.0.1');
  const layout = { folder, groups: 1, inMemory: false, controlPort };
  const logger = pino({ level: 'silent' });
  const { region, close } = await startInProcessRegion({ ...layout, logger });
  const client = connect(region.nodes, 1, { timeoutMs: 60_000 });
  await client.put('k', 'before');
  client.close();
  await close();
  return region;
}

it.runIf(hasPodman)('containers of the image run a region', { timeout: 900_000 }, async () => {
  const data = createTempFolder();
  const region = await createRegion(data);
  const image = await buildImage();
  // `U` makes the image's user the owner of the folder.
  const volume = `${data}:/var/lib/triad:U`;
  const run = (...args: string[]): Promise<string> =>
    podman('run', '-d', '--network', 'host', '--stop-timeout', '30', '-v', volume, image, ...args);
  const containers = [await run()];
  for (const { id } of region.nodes)
    containers.push(await run('node', '--config', 'region.json', '--node', id));
  const client = connect(region.nodes, 1, { timeoutMs: 60_000 });
  onTestFinished(() => client.close());

  expect(await client.putIf('k', 'after', 'before')).toBe(true);
  const isControlPlaneUp = () =>
    fetch(`http://127.0.0.1:${region.control.port}/status`).then(({ ok }) => ok);
  await expect.poll(isControlPlaneUp, { timeout: 60_000 }).toBe(true);
  expect(await podman('exec', containers[1]!, 'id', '-un')).toBe('node');

  await podman('stop', ...containers);
  const codes = await podman('inspect', '--format', '{{.State.ExitCode}}', ...containers);
  expect(codes.split('\n')).toEqual(containers.map(() => '0'));
});
