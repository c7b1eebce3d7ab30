// Tests the commands that a new user runs first (init, doctor and completion).
import { spawnSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { doctorReportSchema } from '../../../../conformance/results/schemas/doctorReport.ts';
import { toolConfigFiles } from '../../../../conformance/ui/commands/init/projectSetup.ts';
import { exampleFiles } from '../../lockExample.ts';
import { exitCodeForFindings } from '../../../../conformance/ui/commands/doctor/doctor.ts';
import { packageVersion } from '../../../../conformance/base/installation/packageVersion.ts';
import { hasJava } from '../../tlcPresent.ts';
import { assertBuildIsFresh } from '../../toyProject.ts';
import { runInProcess } from '../../runInProcess.ts';
import { cacheFolder } from '../../../../conformance/base/cache/cache.ts';

const repository = fileURLToPath(new URL('../../../..', import.meta.url));
const cli = join(repository, 'dist/conformance/cli.js');
const workflow = '.github/workflows/conformance.yml';
const tarball = `vendor/bisim-${packageVersion()}.tgz`;
let folder = '';

beforeAll(() => {
  assertBuildIsFresh();
  folder = mkdtempSync(join(tmpdir(), 'bisim-scaffold-'));
});
afterAll(() => rmSync(folder, { recursive: true, force: true, maxRetries: 3 }));

function bisim(cwd: string, args: readonly string[], environment: NodeJS.ProcessEnv = {}) {
  const env = { ...process.env, NO_COLOR: '1', npm_config_user_agent: '', ...environment };
  const { status, stdout, stderr } = spawnSync(process.execPath, [cli, ...args], {
    cwd,
    env,
    encoding: 'utf8',
  });
  return { exit: status, out: stdout, err: stderr };
}

async function bisimInProcess(
  root: string,
  args: readonly string[],
  environment: NodeJS.ProcessEnv = {},
) {
  const project = { root, temporary: tmpdir(), cache: cacheFolder(process.env) };
  const env = { NO_COLOR: '1', npm_config_user_agent: '', ...environment };
  const { exitCode, stdout, stderr } = await runInProcess(project, args, env);
  return { exit: exitCode, out: stdout, err: stderr };
}

function createFolder(name: string): string {
  const path = join(folder, name);
  mkdirSync(path);
  return path;
}

/** A project that has bisim installed, so that init need not pack it. */
function createProject(name: string): string {
  const path = createFolder(name);
  const manifest = { type: 'module', devDependencies: { bisim: 'file:bisim.tgz' } };
  writeFileSync(join(path, 'package.json'), JSON.stringify(manifest));
  mkdirSync(join(path, 'node_modules'));
  symlinkSync(repository, join(path, 'node_modules/bisim'));
  return path;
}

describe('init', () => {
  it(
    'writes a complete project with a package.json into a new folder, and prints the next steps',
    { tags: 'full' },
    () => {
      const { exit, out } = bisim(createFolder('a'), ['init', 'my protocol', '--json']);
      const report = JSON.parse(out) as { written: string[]; next: string[] };
      expect(exit).toBe(0);
      const supportingPaths = toolConfigFiles.map(({ path }) => path);
      expect(report.written).toEqual([
        'package.json',
        ...Object.keys(exampleFiles),
        workflow,
        tarball,
        ...supportingPaths,
      ]);
      expect(report.next).toEqual([
        'cd "my protocol"',
        'npm install',
        'npm test',
        'npx bisim verify',
      ]);
      for (const path of report.written)
        expect(existsSync(join(folder, 'a/my protocol', path))).toBe(true);
      const manifest: unknown = JSON.parse(
        readFileSync(join(folder, 'a/my protocol/package.json'), 'utf8'),
      );
      expect(manifest).toMatchObject({
        name: 'my-protocol',
        private: true,
        type: 'module',
        devDependencies: { bisim: `file:${tarball}` },
      });
    },
  );

  it.each([
    [undefined, true],
    ['file:../bisim.tgz', true],
    ['file:bisim.tgz', false],
  ])(
    'given the bisim dependency %s, adds its own tarball: %s',
    { tags: 'full' },
    async (source, isAdded) => {
      const directory = mkdtempSync(join(folder, 'existing-'));
      writeFileSync(
        join(directory, 'package.json'),
        JSON.stringify({ devDependencies: { bisim: source } }),
      );
      const { out } = await bisimInProcess(directory, ['init']);
      expect(out).toContain(`npm install --save-dev ${isAdded ? `file:${tarball} ` : ''}vitest`);
      expect(existsSync(join(directory, tarball))).toBe(isAdded);
    },
  );

  it('writes commands and a workflow for pnpm when run by pnpm', { tags: 'full' }, async () => {
    const directory = createFolder('pnpm');
    const { out } = await bisimInProcess(directory, ['init'], {
      npm_config_user_agent: 'pnpm/12.1.0 npm/? node/?',
    });
    expect(out).toContain('pnpm install\n  pnpm test\n  pnpm exec bisim verify');
    expect(readFileSync(join(directory, workflow), 'utf8')).toMatch(
      /pnpm@12\n[^]*--frozen-lockfile/,
    );
  });

  it.skipIf(!hasJava)(
    'with --async, writes code that conforms until the printed edit',
    { tags: 'full' },
    async () => {
      const directory = createProject('async');
      const { out } = await bisimInProcess(directory, ['init', '--async']);
      expect(out).toContain('\n  npx bisim replay test/leaseBinding.ts\n');
      // Unlike the default budget, a number of steps does not depend on the machine's speed.
      const replay = () =>
        bisimInProcess(directory, ['replay', 'test/leaseBinding.ts', '--steps', '1000']);
      const correct = await replay();
      expect(correct.exit, correct.out).toBe(0);
      expect(correct.out).toContain('all tried: up to');

      const [, find, replacement, file] = /To see a race, replace (.+) with (.+) in (.+)\./.exec(
        out,
      )!;
      const path = join(directory, file!);
      writeFileSync(path, readFileSync(path, 'utf8').replace(find!, replacement!));
      const racy = await replay();
      expect(racy.exit).toBe(1);
      for (const client of ['ann', 'bob'])
        expect(racy.out).toMatch(
          new RegExp(`Acquire\\("${client}"\\): set\\(.*src/lease\\.ts:\\d+`),
        );
    },
  );
});

describe('doctor', () => {
  const report = (out: string) => doctorReportSchema.parse(JSON.parse(out));
  const findingState = (out: string, name: string) =>
    report(out).findings.find((finding) => finding.name === name)?.state;

  it.skipIf(!hasJava)(
    'finds all prerequisites on this machine, and no config in an empty folder',
    { tags: 'full' },
    () => {
      const { exit, out } = bisim(createFolder('e'), ['doctor', '--json']);
      expect([exit, report(out).verdict]).toEqual([0, 'ok']);
      expect(findingState(out, 'TLC')).toBe('ok');
      expect(findingState(out, 'config')).toBe('absent');
    },
  );

  it('reports an unwritable cache if the cache path is a file', () => {
    const file = join(folder, 'file-as-cache');
    writeFileSync(file, '');
    const { exit, out } = bisim(folder, ['doctor', '--offline', '--json'], { BISIM_CACHE: file });
    expect([exit, findingState(out, 'cache')]).toEqual([3, 'missing']);
  });

  it('ranks machine problems above project problems', () => {
    const exitCodeFor = (...states: ('ok' | 'absent' | 'missing' | 'wrong' | 'stale')[]) =>
      exitCodeForFindings(states.map((status) => ({ name: status, state: status, found: '' })));
    expect([
      exitCodeFor('ok', 'absent'),
      exitCodeFor('ok', 'stale'),
      exitCodeFor('stale', 'wrong'),
      exitCodeFor('wrong', 'missing'),
    ]).toEqual([0, 1, 2, 3]);
  });
});

describe('completion', () => {
  it('completes commands, flags and values in a real bash', { tags: 'full' }, () => {
    const directory = createFolder('i');
    writeFileSync(
      join(directory, 'bisim'),
      `#!/bin/sh\nexec '${process.execPath}' '${cli}' "$@"\n`,
      {
        mode: 0o755,
      },
    );
    const script = `
      eval "$(bisim completion)"
      try() { COMP_WORDS=(bisim "$@"); COMP_CWORD=$#; _bisim_complete; echo "\${COMPREPLY[*]}"; }
      try ver; try completion f; try verify --onl; try nothing x; complete -p bisim`;
    const env = { ...process.env, PATH: `${directory}:${process.env['PATH'] ?? ''}` };
    const { stdout, status } = spawnSync('bash', ['-c', script], {
      cwd: directory,
      env,
      encoding: 'utf8',
    });
    expect(stdout.split('\n')).toEqual([
      'verify',
      'fish',
      '--only',
      '',
      'complete -o default -F _bisim_complete bisim',
      '',
    ]);
    expect(status).toBe(0);
  });
});
