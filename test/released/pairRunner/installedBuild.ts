/** Runs the scripts of pairs in a temporary folder, in which the current build is installed as `bisim`. */
import { once } from 'node:events';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { execa } from 'execa';
import { hasPostgres, startPostgres } from '../../../bench/postgres/server.ts';
import { testJar } from '../../toolkit/tlcPresent.ts';
import { linkPackages } from '../packages.ts';
import { plantBug, writeProject, type Pair, type Variant } from './pair.ts';
import { runnerOf, verdictOf, type Verdict } from './verdict.ts';

export interface InstalledBuild {
  /** Runs the scripts `before` and `test`. */
  judge(pair: Pair, variant: Variant): Promise<{ result: Verdict; output: string }>;
  close(): Promise<void>;
}

/** Budgets are counted in steps, so this limit only ends a program that hangs. */
export const scriptMs = 600_000;

const repository = join(import.meta.dirname, '../../..');

/** The script of each command that users' programs call, relative to `node_modules`. */
const commandScripts: Readonly<Record<string, string>> = {
  bisim: 'bisim/dist/conformance/cli.js',
  vitest: 'vitest/vitest.mjs',
  jest: 'jest/bin/jest.js',
  mocha: 'mocha/bin/mocha.js',
};

/** Copies the build, because Vitest and Jest would transform a linked package as if it were the user's code. */
function install(folder: string): void {
  const modules = join(folder, 'node_modules');
  for (const path of ['package.json', 'dist', 'conformance/index.cjs']) {
    cpSync(join(repository, path), join(modules, 'bisim', path), {
      recursive: true,
      preserveTimestamps: true,
      filter: (file) => !file.endsWith('.map'),
    });
  }
  linkPackages(repository, folder);
  mkdirSync(join(modules, '.bin'));
  for (const [command, script] of Object.entries(commandScripts)) {
    const text = `#!/bin/sh\nexec node "${join(modules, script)}" "$@"\n`;
    writeFileSync(join(modules, '.bin', command), text, { mode: 0o755 });
  }
}

export async function installBuild(): Promise<InstalledBuild> {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'bisim-pairs-')));
  install(folder);
  mkdirSync(join(folder, 'tmp'));
  const postgres = hasPostgres ? await startPostgres() : undefined;
  const aws = createServer((_request, response) => response.writeHead(400).end());
  await once(aws.listen(0, '127.0.0.1'), 'listening');
  // Nothing else is inherited, so that a program does not see the variables of our own Vitest.
  const env = {
    PATH: [join(folder, 'node_modules/.bin'), dirname(process.execPath), process.env['PATH']].join(
      delimiter,
    ),
    HOME: folder,
    TMPDIR: join(folder, 'tmp'),
    NO_COLOR: '1',
    JAVA_HOME: process.env['JAVA_HOME'],
    TLA2TOOLS_JAR: (await testJar()).path,
    BISIM_CACHE: join(folder, 'cache'),
    BISIM_JRE: 'off',
    BISIM_COMMUNITY: 'off',
    POSTGRES_URL: postgres?.url,
    // If Bisim fails to redirect an application's own client, that client still reaches only these servers.
    DATABASE_URL: postgres?.url,
    AWS_ENDPOINT_URL: `http://127.0.0.1:${(aws.address() as AddressInfo).port}`,
    AWS_ACCESS_KEY_ID: 'test',
    AWS_SECRET_ACCESS_KEY: 'test',
    AWS_EC2_METADATA_DISABLED: 'true',
  };
  const reportOf = (project: string): string => `${project}.json`;

  // With `exec`, the time limit ends the program, and not only its shell.
  const run = (script: string, project: string): Promise<{ exitCode?: number; all: string }> =>
    execa('sh', ['-c', `exec env ${script}`], {
      cwd: project,
      env: { ...env, REPORT: reportOf(project) },
      extendEnv: false,
      stdin: 'ignore',
      timeout: scriptMs,
      reject: false,
      all: true,
    });

  return {
    async judge(pair, variant) {
      const project = mkdtempSync(join(folder, 'project-'));
      writeProject(pair, project);
      const { before } = pair.scripts;
      if (before !== undefined) {
        const { exitCode, all } = await run(before, project);
        if (exitCode !== 0)
          return { result: verdictOf(exitCode, undefined), output: `${before}\n${all}` };
      }
      if (variant === 'broken') plantBug(pair, project);
      const { command, flags, read } = runnerOf(pair.scripts.test);
      const script = pair.scripts.test.replace(command, (text) => `${text} ${flags}`);
      const { exitCode, all } = await run(script, project);
      const report = existsSync(reportOf(project)) ? readFileSync(reportOf(project), 'utf8') : '';
      const findings = report === '' ? undefined : read(report);
      const output = [pair.scripts.test, all, ...(findings?.errors ?? [])].join('\n');
      return { result: verdictOf(exitCode, findings), output };
    },
    async close() {
      await postgres?.stop();
      await once(aws.close(), 'close');
      rmSync(folder, { recursive: true });
    },
  };
}
