/**
 * The projects that `bisim init` of the last release wrote pass unchanged. Its `projects.tar.gz` has them
 * without the folders `vendor`, `.github` and `.vscode`. Those named `from` are skeletons, whose actions throw.
 */
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, describe, expect, it } from 'vitest';
import { hasJava } from '../toolkit/tlcPresent.ts';
import { hasToolchain } from '../toolkit/toolchains.ts';
import { lastRelease } from './programs.ts';
import { installation, repository, unpack } from './unpack.ts';

const folder = installation();
beforeAll(() => unpack(`${lastRelease}/projects.tar.gz`, folder));

async function expectPass(project: string, program: string, args: string[]): Promise<void> {
  const { exitCode, all } = await execa(process.execPath, [join(repository, program), ...args], {
    cwd: join(folder, project),
    reject: false,
    all: true,
  });
  expect(exitCode, all).toBe(0);
}

const cli = 'dist/conformance/cli.js';

it.each(['lock', 'pluscal', 'lease', 'seats', 'from', 'from-async'])('%s compiles', (project) =>
  expectPass(project, 'node_modules/typescript7/bin/tsc', []),
);

describe.skipIf(!hasJava)('the project', () => {
  it('lock passes verify', () => expectPass('lock', cli, ['verify']));

  it.for([
    ['pluscal', 'replay test/lockBinding.ts --checker engine'],
    ['lease', 'replay test/leaseBinding.ts --checker engine'],
    ['cluster', 'fuzz cluster.ts --steps 3000'],
    ['from', 'types specs/Lock.tla --check'],
  ] as const)('%s passes %s', { tags: ['full'] }, ([project, command]) =>
    expectPass(project, cli, command.split(' ')),
  );

  it.skipIf(!hasToolchain('python')).for([
    ['lock-python', 'replay specs/Lock.tla --checker engine'],
    ['cluster-python', 'fuzz --steps 3000'],
  ] as const)('%s passes %s', { tags: ['full'] }, ([project, command]) =>
    expectPass(project, cli, [...command.split(' '), '--exec', 'python3 adapter/main.py']),
  );
});
