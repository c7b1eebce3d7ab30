/** A failure that a release saved fails as it did while its bug is in the code, and not once that is repaired. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { deferredIf } from '../tier.ts';
import { hasJava } from '../toolkit/tlcPresent.ts';
import { Workspace, type StepResult } from '../toolkit/transcripts/runner/workspace.ts';
import { repository } from './unpack.ts';

interface Bug {
  /** The project, relative to the repository. */
  readonly folder: string;
  readonly command: string;
  /** This file has one of the two texts. */
  readonly file: string;
  readonly correct: string;
  readonly broken: string;
}

const backwardsQueue: Bug = {
  folder: 'test/released/project',
  command: 'replay test/lockBinding.ts --checker engine',
  file: 'src/lock.ts',
  correct: '...rest] = lock.line;',
  broken: '...rest] = lock.line.toReversed();',
};

const stalledWorker: Bug = {
  folder: 'test/toolkit/transcripts/cases/replay/job',
  command: 'replay job.ts --checker engine',
  file: 'job.ts',
  correct: "where = { status: 'running', owner: worker };",
  broken: "where = { status: 'running' };",
};

const leaseRace: Bug = {
  folder: 'conformance/templates/lease/typescript',
  command: 'replay test/leaseBinding.ts --checker engine',
  file: 'src/lease.ts',
  correct: 'await store.setIfVersion(seen.version, granted)',
  broken: 'await store.set(granted)',
};

const needsEveryNode: Bug = {
  folder: 'conformance/templates/cluster/typescript',
  command: 'fuzz cluster.ts',
  file: 'cluster.ts',
  correct: 'return 2 * (peers + 1) > this.context.peers.length + 1;',
  broken: 'return peers === 2;',
};

const idleDrain: Bug = {
  folder: 'test/released/pairs/routes',
  command: 'replay test/routerBinding.ts --checker engine',
  file: 'src/router.ts',
  correct: "...router, target: 'drained' }",
  broken: "...router, target: 'none' }",
};

const stopAfterFault: Bug = {
  folder: 'test/released/counter',
  command: 'replay counter.ts',
  file: 'counter.ts',
  correct: 'this.#turn = done.catch(() => undefined);',
  broken: 'this.#turn = done.catch(() => new Promise(() => undefined));',
};

const swallowedFault: Bug = {
  ...stopAfterFault,
  correct: 'return done;',
  broken: 'return done.catch(() => undefined);',
};

async function repeat(
  sample: string,
  bug: Bug,
  version: 'correct' | 'broken',
  declare: (code: string) => string = (code) => code,
): Promise<StepResult> {
  const workspace = new Workspace(repository, new Map([['.', join(repository, bug.folder)]]));
  onTestFinished(() => workspace.remove());
  const path = join(workspace.root, bug.file);
  const other = version === 'correct' ? bug.broken : bug.correct;
  const code = readFileSync(path, 'utf8').replace(other, bug[version]);
  expect(code).toContain(bug[version]);
  writeFileSync(path, declare(code));
  return workspace.run(`bisim ${bug.command} --trace '${join(import.meta.dirname, sample)}'`);
}

/** A trace has its description in `#meta`. It begins with the kind of the failure. */
function summaryOf(sample: string): string {
  const saved = JSON.parse(readFileSync(join(import.meta.dirname, sample), 'utf8')) as {
    description?: string;
    '#meta'?: { description: string };
  };
  return (saved.description ?? saved['#meta']!.description).replace(/^[\w-]+: /, '');
}

const passes = { exitCode: 0, failingGaps: [] };
const isInconclusive = { exitCode: 4, failingGaps: ['saved-in-another-order'] };

/** The gate keeps a sample of each release, each format and each order of sets. */
const deferredSamples = new Set([
  'e0f6f556/race.schedule.json',
  'bc2104fab/routes/failures/former.itf.json',
  'bc2104fab/lease/failures/sorted.schedule.json',
  'bc2104fab/lease/failures/either.schedule.json',
]);

describe.skipIf(!hasJava).each([
  ['failures/lock.itf.json', backwardsQueue, passes],
  ['a6af2f88/replay.schedule.json', stalledWorker, passes],
  ['e0f6f556/race.schedule.json', leaseRace, passes],
  ['e0f6f556/outage.schedule.json', needsEveryNode, passes],
  ['bc2104fab/routes/failures/sorted.itf.json', idleDrain, passes],
  ['bc2104fab/routes/failures/either.itf.json', idleDrain, passes],
  ['bc2104fab/routes/failures/former.itf.json', idleDrain, isInconclusive],
  ['bc2104fab/lease/failures/sorted.schedule.json', leaseRace, passes],
  ['bc2104fab/lease/failures/either.schedule.json', leaseRace, passes],
  ['bc2104fab/lease/failures/former.schedule.json', leaseRace, isInconclusive],
  ['bc2104fab/counter/stopped.schedule.json', stopAfterFault, passes],
  ['bc2104fab/counter/mayStop.schedule.json', swallowedFault, passes],
])('%s', (sample, bug, repaired) => {
  const options = deferredIf(deferredSamples.has(sample));

  it('fails with its bug', options, async () => {
    const { exitCode, stdout, stderr } = await repeat(sample, bug, 'broken');
    expect(exitCode, stdout + stderr).toBe(1);
    expect(stdout).toContain(summaryOf(sample));
  });

  it(`exits with ${repaired.exitCode} without it`, options, async () => {
    const { exitCode, failingGaps, stdout, stderr } = await repeat(sample, bug, 'correct');
    expect({ exitCode, failingGaps }, stdout + stderr).toEqual(repaired);
  });
});

describe('code that stops after the fault of a schedule with mayStop', () => {
  const sample = 'bc2104fab/counter/mayStop.schedule.json';

  it('is no violation, but needs a declaration', async () => {
    const { exitCode, failingGaps, stdout, stderr } = await repeat(
      sample,
      stopAfterFault,
      'broken',
    );
    expect(exitCode, stdout + stderr).toBe(4);
    expect(failingGaps).toEqual(['undeclared-fault']);
    expect(stdout).toContain('If it may stop, set `recovers: false`.');
  });

  it('passes with that declaration', async () => {
    const declare = (code: string): string => code.replace('faults: 1', '$&, recovers: false');
    const { exitCode, stdout, stderr } = await repeat(sample, stopAfterFault, 'broken', declare);
    expect(exitCode, stdout + stderr).toBe(0);
  });
});
