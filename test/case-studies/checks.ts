/**
 * Turns each case study of studies.ts into checks. A check runs `bisim replay` or a plain script on
 * a third-party library, and expects it either to find a known bug or to pass.
 */
import { join } from 'node:path';
import { execa } from 'execa';
import { replayReportSchema } from '../../conformance/results/schemas/replayReport.ts';
import { hasToolchain } from '../toolkit/toolchains.ts';
import { buildAdapter } from './etcd-raft/study.ts';
import { checkConforms, checkFinds, raceNames } from './job-queue/study.ts';
import { clusterLibraryChecks } from './clusterLibraries.ts';
import {
  checkFindsBug,
  checkReproduces,
  checkRaisesNoAlarm,
  clusterBugs,
} from './pysyncobj/study.ts';
import { bugs, conforming, filesOf, fixedStudy, npmFolder, packageOf } from './studies.ts';
import { type Bug, type Study, symptomOf } from './studies.ts';

export interface Check {
  /** The name that command-line filters match against. */
  readonly name: string;
  /** The expected outcome in words, for the report. */
  readonly expectation: string;
  /** Whether the check is random, and so is repeated for each seed. */
  readonly isSeeded: boolean;
  /** Whether the check uses the libraries that are installed under npm/. */
  readonly needsLibraries?: boolean;
  /** Returns the reason why the check cannot run on this machine, or undefined if it can. */
  skipReason?(): string | undefined;
  /**
   * Resolves to undefined if the expectation holds, and otherwise to a description of what
   * happened.
   */
  run(seed: number): Promise<string | undefined>;
}

const cli = join(import.meta.dirname, '../../dist/conformance/cli.js');

/**
 * Runs `bisim replay` and expects a failure that matches `symptom`, or no failure if there is no
 * symptom.
 */
async function replay(
  cwd: string,
  args: readonly string[],
  symptom?: RegExp,
): Promise<string | undefined> {
  const command = [cli, 'replay', ...args, '--no-cache', '--json'];
  const { exitCode, stdout, stderr } = await execa(process.execPath, command, {
    cwd,
    reject: false,
  });
  const commandDescription = `in ${cwd}: bisim replay ${args.join(' ')}`;
  if (exitCode !== 0 && exitCode !== 1)
    return `exit code ${exitCode} ${commandDescription}\n${stdout}${stderr}`;
  const { verdict, failures } = replayReportSchema.parse(JSON.parse(stdout));
  const symptoms = failures.map(symptomOf);
  const isAsExpected = symptom ? symptoms.some((each) => symptom.test(each)) : verdict === 'ok';
  return isAsExpected ? undefined : [`${verdict} ${commandDescription}`, ...symptoms].join('\n');
}

function replayCheck(study: Study, symptom?: RegExp): Check {
  const [binding, model] = filesOf(study);
  return {
    name: `${study.library}@${study.version} ${study.model}.cfg`,
    expectation: symptom ? 'finds the bug' : 'conforms',
    needsLibraries: true,
    isSeeded: true,
    run: (seed) => replay(npmFolder, [binding, '--config', model, '--seed', `${seed}`], symptom),
  };
}

function scriptCheck(study: Study, script: string, isBuggy: boolean): Check {
  return {
    name: `${study.library}@${study.version} ${script}`,
    expectation: isBuggy ? 'shows the bug' : 'passes',
    needsLibraries: true,
    isSeeded: false,
    async run() {
      const args = [`${study.library}/${script}`, packageOf(study)];
      const options = { cwd: npmFolder, reject: false, timeout: 60_000 };
      const { exitCode, stderr } = await execa(process.execPath, args, options);
      // A script that crashes also exits with 1, so only a failed assertion demonstrates the bug.
      const isAsExpected = isBuggy ? stderr.includes('ERR_ASSERTION') : exitCode === 0;
      return isAsExpected ? undefined : `exit code ${exitCode}: node ${args.join(' ')}\n${stderr}`;
    },
  };
}

function bugChecks(bug: Bug): Check[] {
  const fixed = fixedStudy(bug);
  return [
    replayCheck(bug, bug.symptom),
    scriptCheck(bug, bug.script, true),
    ...(fixed ? [replayCheck(fixed), scriptCheck(fixed, bug.script, false)] : []),
  ];
}

const etcd: Check = {
  name: 'etcd-raft@3.7.0 Election.cfg',
  expectation: 'conforms',
  isSeeded: true,
  skipReason: () => (hasToolchain('go') ? undefined : 'Go is not installed'),
  async run(seed) {
    const cwd = join(import.meta.dirname, 'etcd-raft');
    const adapter = '.bisim/cluster';
    await buildAdapter('.', adapter);
    return replay(cwd, ['Election.tla', '--exec', adapter, '--seed', `${seed}`]);
  },
};

const jobQueue: readonly Check[] = [
  ...raceNames.flatMap((race): Check[] => [
    {
      name: `job-queue@${race}-tours`,
      expectation: 'misses the race',
      isSeeded: false,
      run: () => checkConforms(race, { mode: 'tours' }),
    },
    {
      name: `job-queue@${race}-overlap`,
      expectation: 'finds the race',
      isSeeded: true,
      run: (seed) => checkFinds(race, seed),
    },
  ]),
  // These are the phases of a default replay. Run separately, none has a limit in real time.
  ...(['tours', 'overlap', 'walk'] as const).map((mode): Check => ({
    name: `job-queue@correct-${mode}`,
    expectation: 'conforms',
    isSeeded: true,
    run: (seed) => checkConforms('correct', { mode, seed }),
  })),
];

const needsPython = (): string | undefined =>
  hasToolchain('python') ? undefined : 'Python is not installed';

const pysyncobj: readonly Check[] = [
  ...clusterBugs.map((bug): Check => ({
    name: `pysyncobj@${bug.version} ${bug.name}`,
    expectation: 'finds the bug',
    isSeeded: true,
    skipReason: needsPython,
    run: (seed) => checkFindsBug(bug, seed),
  })),
  ...clusterBugs
    .filter(({ scenario }) => scenario)
    .map((bug): Check => ({
      name: `pysyncobj@${bug.version} reproduce.py ${bug.scenario}`,
      expectation: 'shows the bug',
      isSeeded: false,
      skipReason: needsPython,
      run: () => checkReproduces(bug),
    })),
  {
    name: 'pysyncobj@0.3.17 defaults',
    expectation: 'passes',
    isSeeded: true,
    skipReason: needsPython,
    run: checkRaisesNoAlarm,
  },
];

export const checks: readonly Check[] = [
  ...bugs.flatMap(bugChecks),
  ...conforming.map((study) => replayCheck(study)),
  etcd,
  ...pysyncobj,
  ...jobQueue,
  ...clusterLibraryChecks,
];
