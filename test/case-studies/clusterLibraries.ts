/** The studies that run Go, Rust and Java libraries under `bisim fuzz`. Each has a README. */
import { readdirSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { execa, execaSync } from 'execa';
import { fuzzReportSchema } from '../../conformance/results/schemas/fuzzReport.ts';
import { templatePath } from '../../conformance/ui/commands/init/templates.ts';
import { hasToolchain } from '../toolkit/toolchains.ts';
import type { Check } from './checks.ts';
import { buildAdapter } from './etcd-raft/study.ts';

interface Library {
  readonly folder: string;
  readonly version: string;
  readonly skipReason: () => string | undefined;
  readonly build: (cwd: string) => Promise<unknown>;
  /** The command that starts the adapter. */
  readonly command: string;
}

interface Search {
  readonly adapterFlag?: string;
  readonly flags?: readonly string[];
  /** A saved schedule to repeat instead of a search. */
  readonly trace?: string;
  /** The name of the expected failure, if any. */
  readonly finds?: string;
}

const cli = join(import.meta.dirname, '../../dist/conformance/cli.js');
/** A search for a bug stops when it finds it, so it can have more events than one that must pass. */
const steps = { passing: 100_000, failing: 500_000 };

const crate = (folder: string, version: string): Library => ({
  folder,
  version,
  skipReason: () => (hasToolchain('rust') ? undefined : 'Rust is not installed'),
  build: (cwd) => execa('cargo', ['build', '--quiet', '--locked'], { cwd }),
  command: 'cargo run --quiet --',
});
const omnipaxos = crate('omnipaxos', '0.2.4');
const foca = crate('foca', '2.0.0');
const raftRs = crate('raft-rs', '0.7.0');

const needsGo = (): string | undefined => (hasToolchain('go') ? undefined : 'Go is not installed');
const etcd: Library = {
  folder: 'etcd-raft',
  version: '3.7.0',
  skipReason: needsGo,
  build: () => buildAdapter('./cluster', '.bisim/fuzz-cluster'),
  command: '.bisim/fuzz-cluster',
};
const hashicorp: Library = {
  folder: 'hashicorp-raft',
  version: '1.8.0',
  skipReason: needsGo,
  build(cwd) {
    const launcher = templatePath({ template: 'cluster/go', path: 'adapter/repeatable.go' });
    return execa({ cwd })`go run ${launcher} build -overlay overlay.json -o .bisim/cluster .`;
  },
  command: '.bisim/cluster',
};

const classPath = ['.bisim/classes', '.bisim/lib/*'].join(delimiter);
const microraft: Library = {
  folder: 'microraft',
  version: '0.9',
  skipReason: () =>
    hasToolchain('java') && !execaSync('mvn', ['--version'], { reject: false }).failed
      ? undefined
      : 'a JDK and Maven are not both installed',
  async build(cwd) {
    const run = execa({ cwd });
    const artifacts = [`io.microraft:microraft:${microraft.version}`, 'org.slf4j:slf4j-api:2.0.20'];
    for (const artifact of artifacts)
      await run`mvn -B -q dependency:copy -Dartifact=${artifact} -DoutputDirectory=${join(cwd, '.bisim/lib')}`;
    const sources = readdirSync(join(cwd, 'src')).map((file) => `src/${file}`);
    const helper = templatePath({ template: 'cluster/java', path: 'adapter/Cluster.java' });
    await run`javac -cp ${classPath} -d .bisim/classes ${sources} ${helper}`;
  },
  command: `java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -ea -cp '${classPath}' Adapter`,
};

async function build(library: Library): Promise<string> {
  const cwd = join(import.meta.dirname, library.folder);
  await library.build(cwd);
  return cwd;
}

function fuzzCheck(
  library: Library,
  { adapterFlag = '', flags = [], trace, finds }: Search,
): Check {
  return {
    name:
      `${library.folder}@${library.version} fuzz ${adapterFlag}`.trim() +
      (flags.includes('--waive') ? ' with a waiver' : '') +
      (trace === undefined ? '' : ` on ${trace}`),
    expectation: finds === undefined ? 'raises no alarm' : 'finds the bug',
    isSeeded: trace === undefined,
    skipReason: library.skipReason,
    async run(seed) {
      const cwd = await build(library);
      const limit = finds === undefined ? steps.passing : steps.failing;
      const args = [
        'fuzz',
        '--exec',
        `${library.command} ${adapterFlag}`.trim(),
        ...flags,
        ...(trace === undefined
          ? ['--steps', `${limit}`, '--seed', `${seed}`]
          : ['--trace', trace]),
      ];
      const { exitCode, stdout, stderr } = await execa(process.execPath, [cli, ...args, '--json'], {
        cwd,
        reject: false,
      });
      const where = `in ${cwd}: bisim ${args.join(' ')}`;
      if (exitCode !== 0 && exitCode !== 1)
        return `exit code ${exitCode} ${where}\n${stdout}${stderr}`;
      const { verdict, failure } = fuzzReportSchema.parse(JSON.parse(stdout));
      const isAsExpected = finds === undefined ? verdict === 'ok' : failure?.name === finds;
      return isAsExpected ? undefined : `${verdict} ${where}\n${failure?.summary ?? ''}`;
    },
  };
}

/** Any panic fails a program, so only the message of its last assertion demonstrates the bug. */
function programCheck(library: Library, program: string, message: string): Check {
  return {
    name: `${library.folder}@${library.version} ${program}.rs`,
    expectation: 'shows the bug',
    isSeeded: false,
    skipReason: library.skipReason,
    async run() {
      const options = { cwd: await build(library), reject: false };
      const { exitCode, stderr } = await execa(
        'cargo',
        ['run', '--quiet', '--bin', program],
        options,
      );
      return stderr.includes(`failed: ${message}`)
        ? undefined
        : `exit code ${exitCode}: ${program}\n${stderr}`;
    },
  };
}

/** A program that prints `bug:` if it sees the bug. */
function scenarioCheck(library: Library, name: string, command: readonly string[]): Check {
  return {
    name: `${library.folder}@${library.version} plain ${name}`,
    expectation: 'shows the bug',
    isSeeded: false,
    skipReason: library.skipReason,
    async run() {
      const options = { cwd: await build(library), reject: false };
      const { stdout, stderr } = await execa(options)`${[...command]}`;
      return stdout.startsWith('bug:') ? undefined : `${name} shows no bug\n${stderr}`;
    },
  };
}

/** A pass must have exercised snapshots and conflicts. */
const raftGoals = ['--reach', 'SnapshotInstalled', '--reach', 'EntryReplaced'];

export const clusterLibraryChecks: readonly Check[] = [
  fuzzCheck(etcd, { flags: raftGoals }),
  fuzzCheck(raftRs, { flags: raftGoals }),
  programCheck(raftRs, 'stale_read', 'the read misses a committed write'),
  fuzzCheck(hashicorp, { flags: raftGoals }),
  fuzzCheck(hashicorp, {
    adapterFlag: '-trailing-logs 1',
    // Each snapshot of the loop also takes the follower's state and configuration back.
    flags: ['--waive', 'AppliedGrows', '--waive', 'ConfigurationKeepsUp'],
    finds: 'progress',
  }),
  ...[
    'livelock',
    'lost-response',
    'fast-heartbeat',
    'stuck-transfer',
    'stale-read',
    'refused-vote',
  ].map((name) => scenarioCheck(hashicorp, name, ['go', 'run', './plain', name])),
  fuzzCheck(omnipaxos, {
    adapterFlag: '--snapshots',
    flags: ['--waive', 'progress'],
    finds: 'AppliedAgree',
  }),
  programCheck(omnipaxos, 'delta_snapshot', 'the follower has lost a decided entry'),
  fuzzCheck(omnipaxos, { finds: 'progress' }),
  programCheck(omnipaxos, 'stuck_recovery', 'the restarted server has not caught up'),
  fuzzCheck(omnipaxos, { flags: ['--waive', 'progress'] }),
  fuzzCheck(foca, { trace: 'stopped-probing.schedule.json', finds: 'progress' }),
  programCheck(foca, 'stopped_probing', 'the member has not detected the failure'),
  programCheck(foca, 'self_announce', 'the member has rejected its own message'),
  fuzzCheck(foca, { adapterFlag: '--workaround' }),
  fuzzCheck(foca, { adapterFlag: '--workaround', trace: 'orphaned-suspicion.schedule.json' }),
  fuzzCheck(microraft, { finds: 'progress' }),
  scenarioCheck(microraft, 'stuck-election', ['java', '-cp', classPath, 'StuckElection']),
  fuzzCheck(microraft, { adapterFlag: '--all-up', flags: raftGoals }),
];
