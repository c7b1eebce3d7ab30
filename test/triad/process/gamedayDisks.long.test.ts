/** Game days on disks that lose what was not synced. BISIM_LONG=1 runs 500 rounds, which take hours. */
import { execa } from 'execa';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { whyNoDisks } from '../../../src/services/gameday/ownDisks.ts';
import type { Report } from '../../../src/services/gameday/report.ts';
import { diskFailedCode } from '../../../src/services/node/disk/diskFailed.ts';
import { main } from './endpointProcess.ts';
import { buildMutant } from './mutantBuild.ts';
import { isLong, scaled } from '../../tier.ts';

const root = mkdtempSync(join(tmpdir(), 'triad-gameday-test-'));
afterAll(() => rmSync(root, { recursive: true }));

const gameday = (flags: string, program = main) =>
  execa(process.execPath, [program, 'gameday', ...flags.split(' ')], { reject: false, cwd: root });

const noDisksReason = await whyNoDisks();
const rounds = isLong ? scaled(500) : 2;

describe('a long game day', () => {
  it(
    'detects that a log that is never synced loses writes or stops its node',
    { timeout: 1_800_000 },
    async ({ skip }) => {
      skip(noDisksReason !== undefined, noDisksReason);
      const find = 'this.#hasSyncWrites = hasSyncWrites;';
      const withoutSync = `${find} if (hasSyncWrites) this.sync = async () => {};`;
      const bug = buildMutant(
        { find, replace: withoutSync },
        { find: 'createFlags | syncFlags', replace: 'createFlags' },
      );
      onTestFinished(() => bug.remove());
      const result = await gameday(
        '--data unsynced --nodes 3 --rounds 4 --seed 1 --disks --json',
        bug.program,
      );
      const { verdict, lost, checks } = JSON.parse(result.stdout) as Report;
      expect([result.exitCode, verdict], result.stdout).toEqual([1, 'failed']);
      const hasNodeStopped = checks.some(({ examples }) =>
        examples.some((each) => each.includes(`exit code ${diskFailedCode}:`)),
      );
      expect(lost > 0 || hasNodeStopped, result.stdout).toBe(true);
    },
  );

  const [faultKind, flag] =
    noDisksReason === undefined ? ['disks of their own', ' --disks'] : ['kills', ''];
  it(
    `loses nothing in ${rounds} rounds, with ${faultKind}`,
    { timeout: 6 * 3_600_000 },
    async () => {
      const result = await gameday(`--data long --rounds ${rounds} --patience 600${flag}`);
      expect(result.stdout).toContain(`Passed: ${rounds} rounds, 0 lost, 0 violations`);
    },
  );
});
