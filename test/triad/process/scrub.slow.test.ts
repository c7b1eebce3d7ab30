/**
 * Runs `triad scrub`, which compares the live replicas with a copy rebuilt from the archive, on a
 * region of real processes. It must find no difference while clients write, and must locate each
 * kind of damage: in one live copy, in the archive, and from a bug that all replicas share.
 */
import { execa } from 'execa';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { ClassicLevel } from 'classic-level';
import { describe, expect, it } from 'vitest';
import { fetchPage } from '../../../src/services/region/fetchPage.ts';
import { scrub } from '../../../src/services/scrub/scrub.ts';
import type { ScrubReport } from '../../../src/services/scrub/scrub.ts';
import { scrubExitCode, formatScrubReport } from '../../../src/services/scrub/scrubText.ts';
import { readRegion } from '../../../src/services/region/regionConfig.ts';
import { regionFile } from '../../../src/services/local/devLayout.ts';
import { startS3Server } from '../storage/archive/s3Server.ts';
import { buildMutant } from './mutantBuild.ts';
import { pollMs, startProcessRegion } from './processRegion.ts';
import type { ProcessRegion } from './processRegion.ts';
import { startWorkload } from './workload.ts';
import { isLong } from '../../tier.ts';

const limitMs = 180_000;
const waitTimeoutMs = 30_000;

async function runScrub(region: ProcessRegion): Promise<ScrubReport> {
  const config = await readRegion(regionFile(region.folder));
  return scrub({ region: config, signal: new AbortController().signal });
}

const verdicts = ({ groups }: ScrubReport): unknown => groups.map(({ verdict }) => verdict);
async function putKeys(region: ProcessRegion, from: number, to: number): Promise<void> {
  for (let i = from; i <= to; i += 1) {
    await region.client.put(`key-${i}`, `value ${i} `.repeat(20));
  }
}

/** Flips one bit of a file. */
function flipBit(path: string, offset: number): void {
  const bytes = readFileSync(path);
  bytes[offset] = bytes[offset]! ^ 1;
  writeFileSync(path, bytes);
}

/** Keeps writing until a file of the node's item store contains the text. */
async function writeUntilStored(region: ProcessRegion, node: string, text: string): Promise<void> {
  const folder = join(region.folder, node, 'items');
  const deadline = performance.now() + waitTimeoutMs;
  while (performance.now() < deadline) {
    if (readdirSync(folder).some((name) => readFileSync(join(folder, name)).includes(text))) return;
    await region.client.put('other', 'value');
    await setTimeout(pollMs);
  }
  throw new Error(`${node} has not written ${text}`);
}

async function waitForNode(region: ProcessRegion, node: string): Promise<void> {
  const { http } = region.dev.region.nodes.find(({ id }) => id === node)!;
  const deadline = performance.now() + waitTimeoutMs;
  while (performance.now() < deadline) {
    const page = await fetchPage(http, '/health').catch(() => undefined);
    if (page !== undefined) return;
    await setTimeout(pollMs);
  }
  throw new Error(`${node} does not answer`);
}

const archiveFolderOf = (region: ProcessRegion, group: number): string =>
  join(region.folder, 'archive', `group-${String(group).padStart(10, '0')}`);
const segmentsOf = (folder: string): string[] =>
  readdirSync(folder)
    .filter((name) => name.endsWith('.segment'))
    .sort();

describe('a scrub', { timeout: limitMs }, () => {
  it('finds no difference while clients write, and locates damage', { tags: 'full' }, async () => {
    const region = await startProcessRegion({ groups: 2 });
    try {
      const workload = startWorkload({ client: region.client, name: 'scrub' });
      await workload.nextWrite();
      for (let round = 0; round < (isLong ? 3 : 1); round += 1) {
        const report = await runScrub(region);
        expect(verdicts(report), formatScrubReport(report)).toEqual(['equal', 'equal']);
        expect(report.groups.every(({ copies }) => copies.length === 3)).toBe(true);
      }
      expect((await workload.end()).verdict).toBe('ok');
      await expectDamagedCopyFound(region);
      await expectDamagedArchiveFound(region);
    } finally {
      await region.close();
    }
  });

  /**
   * Deletes one item from n2's store. A flipped bit in a key has the same effect, and no check at
   * startup can detect it.
   */
  async function expectDamagedCopyFound(region: ProcessRegion): Promise<void> {
    await region.dev.halt('control');
    await putKeys(region, 1, 40);
    await writeUntilStored(region, 'n2', 'value 40 value 40');
    await region.dev.halt('n2');
    const store = new ClassicLevel<Buffer, Buffer>(join(region.folder, 'n2', 'items'), {
      keyEncoding: 'buffer',
      valueEncoding: 'buffer',
    });
    const [key] = (await store.iterator().all()).find(([, value]) => value.includes('value 7 '))!;
    await store.del(key);
    await store.close();
    region.dev.resume('n2');
    await waitForNode(region, 'n2');
    // n2 may have been a leader, and a scrub waits only briefly for a new one.
    for (const group of [1, 2]) await region.leaderOf(group);
    const report = await runScrub(region);
    const reportText = formatScrubReport(report);
    for (const { verdict, copies } of report.groups) {
      const differing = copies.filter(({ state }) => state !== 'equal');
      expect(
        differing.map(({ node }) => node),
        reportText,
      ).toEqual(verdict === 'equal' ? [] : ['n2']);
    }
    const damagedGroup = region.client.groupOf('key-7');
    expect(report.groups.find(({ group }) => group === damagedGroup)?.verdict, reportText).toBe(
      'differs',
    );
    expect([scrubExitCode(report), reportText]).toEqual([
      1,
      expect.stringContaining('n2 n2-1: DIFFERS'),
    ]);
  }

  /** Flips a bit in an archive segment, and then deletes the segment. */
  async function expectDamagedArchiveFound(region: ProcessRegion): Promise<void> {
    const folder = archiveFolderOf(region, 1);
    const [firstSegment = ''] = segmentsOf(folder);
    flipBit(join(folder, firstSegment), 100);
    const groupAfterFlip = (await runScrub(region)).groups.find(({ group }) => group === 1)!;
    expect([groupAfterFlip.verdict, groupAfterFlip.archive]).toEqual([
      'differs',
      [{ kind: 'damaged', first: 1, last: expect.any(Number) as number }],
    ]);
    rmSync(join(folder, firstSegment));
    const report = await runScrub(region);
    expect(report.groups[0]!.archive).toEqual([{ ...groupAfterFlip.archive[0], kind: 'missing' }]);
    expect(formatScrubReport(report)).toMatch(/the archive has lost the segment of slots 1 to \d+/);
    expect(scrubExitCode(report)).toBe(1);
  }

  /**
   * Interrupts a scrub that is waiting for a suspended node. It must remove its temporary folder.
   */
  async function expectCleanInterrupt(
    run: () => Promise<{ exitCode?: number }> & { kill(signal: 'SIGINT'): boolean },
  ): Promise<void> {
    const tempFolders = () =>
      readdirSync(tmpdir()).filter((name) => name.startsWith('triad-scrub-'));
    const before = tempFolders();
    const running = run();
    const deadline = performance.now() + waitTimeoutMs;
    let newFolder: string | undefined;
    while (newFolder === undefined && performance.now() < deadline) {
      newFolder = tempFolders().find((name) => !before.includes(name));
      await setTimeout(10);
    }
    running.kill('SIGINT');
    expect((await running).exitCode).toBe(130);
    expect(newFolder).toBeDefined();
    expect(tempFolders()).not.toContain(newFolder);
  }

  it(
    'run as a command with an S3 archive, reports an unavailable node and a bug in all replicas',
    { tags: 'full' },
    async () => {
      const s3 = await startS3Server();
      const mutantBuild = buildMutant({
        find: 'writes.push(toItemWrite(command));',
        replace: "if (command.key !== 'key-31') writes.push(toItemWrite(command));",
      });
      const region = await startProcessRegion({
        groups: 1,
        program: mutantBuild.program,
        archive: { kind: 's3', ...s3.archive },
        environment: s3.environment,
      });
      const main = join(import.meta.dirname, '../../../dist/src/main.js');
      const run = (...args: string[]) =>
        execa(process.execPath, [main, 'scrub', '--data', region.folder, ...args], {
          reject: false,
          env: s3.environment,
        });
      try {
        await putKeys(region, 1, 30);
        const equalRun = await run('--json');
        expect([equalRun.exitCode, equalRun.stdout]).toEqual([
          0,
          expect.stringContaining('"equal"'),
        ]);
        const [group] = (JSON.parse(equalRun.stdout) as ScrubReport).groups;
        expect(group).toMatchObject({ verdict: 'equal', rebuilt: { items: 30 } });
        // Stop the control plane, so that it does not replace the unavailable node.
        await region.dev.halt('control');
        const leader = await region.leaderOf(1);
        const follower = ['n1', 'n2', 'n3'].find((node) => node !== leader)!;
        region.kill(follower, 'SIGSTOP');
        await expectCleanInterrupt(run);
        await region.dev.halt(follower);
        await putKeys(region, 31, 32);
        const differingRun = await run();
        expect(differingRun.exitCode, differingRun.stdout).toBe(1);
        expect(differingRun.stdout.match(/DIFFERS/g), differingRun.stdout).toHaveLength(2);
        expect(differingRun.stdout).toContain('not read (its node does not answer)');
        expect(differingRun.stdout).toContain('all live replicas differ from the rebuilt copy');
      } finally {
        await region.close();
        mutantBuild.remove();
        await s3.close();
      }
    },
  );
});
