/**
 * `e0f6f556/projects.tar.gz` has the strict projects that `bisim init` wrote in that release, with two
 * recordings, and a cluster that needs every node with its saved outage. The expected results are the release's.
 */
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, describe, expect, it } from 'vitest';
import type { Gap } from '../../conformance/base/verdict/findings.ts';
import { hasJava } from '../toolkit/tlcPresent.ts';
import { hasToolchain } from '../toolkit/toolchains.ts';
import { installation, repository, unpack } from './unpack.ts';

const folder = installation();
beforeAll(() => unpack('e0f6f556/projects.tar.gz', folder));

const node = (project: string, program: string, args: readonly string[]) =>
  execa(process.execPath, [join(repository, program), ...args], {
    cwd: join(folder, project),
    reject: false,
    all: true,
  });

it.each(['lock', 'lease', 'seats', 'pluscal', 'cluster'])(
  'compiles the project %s',
  async (project) => {
    const args =
      project === 'cluster' ? '--noEmit --strict --skipLibCheck cluster.ts'.split(' ') : [];
    const { exitCode, all } = await node(project, 'node_modules/typescript7/bin/tsc', args);
    expect([exitCode, all]).toEqual([0, '']);
  },
);

describe.skipIf(!hasJava)('the result of the release', () => {
  it.for<[project: string, command: string, exitCode: number, ...gapIds: string[]]>([
    ['lock', 'verify', 0],
    ['lock', 'validate test/lockBinding.ts concurrent.ndjson', 0],
    ['lock', 'validate test/lockBinding.ts sequential.ndjson', 1],
    ['pluscal', 'replay test/lockBinding.ts --checker engine', 0],
    [
      'lease',
      'replay test/leaseBinding.ts --steps 1500 --checker engine',
      0,
      'calls-not-overlapped',
    ],
    [
      'seats',
      'replay test/seatsRaces.ts --steps 60',
      4,
      'short-races-unfinished',
      'single-connection',
      'no-spec',
    ],
    ['cluster', 'fuzz cluster.ts --steps 3000', 0, 'unchecked-rule'],
    ['cluster', 'fuzz needsAll.ts --trace saved', 1],
    ['lock-python', 'replay specs/Lock.tla --checker engine', 0],
    ['cluster-python', 'fuzz --steps 3000', 0, 'unchecked-rule'],
  ])('is repeated in %s by %s', async ([project, command, expectedCode, ...gapIds], { skip }) => {
    const isPython = project.endsWith('python');
    skip(isPython && !hasToolchain('python'));
    const adapter = isPython ? ['--exec', 'python3 adapter/main.py'] : [];
    const args = [...command.split(' '), ...adapter, '--json'];
    const { exitCode, stdout, all } = await node(project, 'dist/conformance/cli.js', args);
    expect(exitCode, all).toBe(expectedCode);
    const { gaps } = JSON.parse(stdout) as { gaps: Gap[] };
    expect(gaps.map(({ id }) => id)).toEqual(expect.arrayContaining(gapIds));
  });
});
