/**
 * Tests `triad upgrade --check` on a stopped region, beside an endpoint that is too old, and on a folder
 * whose data format is two versions newer than the program can read.
 */
import { execa } from 'execa';
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { withFreePorts } from '../../src/services/local/withFreePorts.ts';
import { newestFormat } from '../../src/services/region/formats.ts';
import { freePorts } from '../../src/services/local/freePorts.ts';
import { jsonPage, startHttpServer } from '../../src/services/region/httpServer.ts';
import { lastRelease } from '../../src/services/region/releases.ts';
import { readRegion } from '../../src/services/region/regionConfig.ts';
import { initialMemberships } from '../../src/services/region/handshakeInfo.ts';
import { writeIdentity } from '../../src/storage/identity.ts';
import { placement } from '../../src/storage/placement.ts';
import { realDisk } from '../../src/platform/disk.ts';
import { main } from '../triad/process/endpointProcess.ts';

const triad = (...args: string[]) => execa(process.execPath, [main, ...args], { reject: false });

const filesOf = (folder: string): readonly (readonly [string, string])[] =>
  readdirSync(folder, { recursive: true, withFileTypes: true }).map((entry) => {
    const path = join(entry.parentPath, entry.name);
    return [path, entry.isFile() ? readFileSync(path, 'hex') : ''];
  });

async function copyRegion() {
  const folder = mkdtempSync(join(tmpdir(), 'triad-upgrade-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  cpSync(join(import.meta.dirname, 'region'), folder, { recursive: true });
  const config = join(folder, 'region.json');
  const region = await withFreePorts(await readRegion(config));
  writeFileSync(config, JSON.stringify(region));
  return { folder, config, region };
}

it('refuses while a process reports a version before the last release, and says what to do', async () => {
  const { folder } = await copyRegion();
  const [port = 0] = await freePorts(1, '127.0.0.1');
  const health = () => jsonPage({ program: { version: '0.5.0', reads: 7 } });
  const endpoint = await startHttpServer({ host: '127.0.0.1', port }, { '/health': health });
  onTestFinished(() => endpoint.close());
  const name = `127.0.0.1:${port}`;
  const { exitCode, stdout } = await triad(
    'upgrade',
    '--check',
    '--data',
    folder,
    '--endpoint',
    name,
  );
  expect(exitCode).toBe(1);
  expect(stdout).toContain(
    `${name} runs version 0.5.0, which is older than ${lastRelease.version}`,
  );
  expect(stdout).toContain(
    `Upgrade every process to ${lastRelease.version} first, or stop them all`,
  );
});

it('checks no target but its own version', async () => {
  const { folder } = await copyRegion();
  const { exitCode, stderr } = await triad('upgrade', '--check', '--data', folder, '--to', '7');
  expect(exitCode).toBe(2);
  expect(stderr).toContain('--to');
});

it('accepts the folders of the first release, and rejects one two formats ahead without changing it', async () => {
  const { folder, config, region } = await copyRegion();
  // `backTo` is the oldest format that a program must read for the region to be rolled back to it.
  // Later, `pinned` makes the node refuse any program that cannot read that format.
  const firstReleaseCheck = await triad('upgrade', '--check', '--data', folder, '--json');
  expect([firstReleaseCheck.exitCode, JSON.parse(firstReleaseCheck.stdout)]).toMatchObject([
    0,
    { verdict: 'stopped', backTo: 0 },
  ]);

  const futureFormat = newestFormat + 2;
  const identity = { region: region.region, node: 'n2', history: '', placement, grantMs: 0 };
  const formats = { pinned: futureFormat, inUse: futureFormat };
  const disk = await realDisk(join(folder, 'n2'));
  await writeIdentity(disk, { ...identity, groups: initialMemberships(region.groups), formats });
  const filesBefore = filesOf(folder);
  const checkResult = await triad('upgrade', '--check', '--data', folder);
  const startResult = await triad('node', '--config', config, '--node', 'n2');
  expect([checkResult.exitCode, startResult.exitCode]).toEqual([1, 2]);
  expect(checkResult.stdout).toContain(
    `format ${futureFormat} (from a newer version) is pinned on n2`,
  );
  expect(startResult.stderr).toContain(
    `n2 does not start: its folder is pinned to format ${futureFormat}`,
  );
  expect(filesOf(folder)).toEqual(filesBefore);
});
