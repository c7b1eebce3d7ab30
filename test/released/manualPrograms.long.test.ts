/**
 * A release's `programs.tar.gz` has ten correct programs, which a language model wrote from that release's
 * manual alone. Each line of a program's file `commands` passed on the release.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { describe, expect, it } from 'vitest';
import { hasJava } from '../toolkit/tlcPresent.ts';
import { hasToolchain } from '../toolkit/toolchains.ts';
import { installation, repository, unpack } from './unpack.ts';

const scripts: Record<string, string[]> = {
  bisim: [join(repository, 'dist/conformance/cli.js')],
  vitest: [join(repository, 'node_modules/vitest/vitest.mjs')],
  node: [],
};

describe.skipIf(!hasJava || !hasToolchain('python')).each(['a6af2f88', 'e0f6f556'])(
  'a program for %s',
  (release) => {
    const folder = installation();
    unpack(`${release}/programs.tar.gz`, folder);

    it.each(readdirSync(folder).filter((name) => name !== 'node_modules'))(
      'still passes: %s',
      async (name) => {
        const cwd = join(folder, name);
        for (const command of readFileSync(join(cwd, 'commands'), 'utf8').trim().split('\n')) {
          const [program = '', ...args] = command.split(' ');
          const { exitCode, all } = await execa(process.execPath, [...scripts[program]!, ...args], {
            cwd,
            reject: false,
            all: true,
          });
          expect(exitCode, `${command}\n${all}`).toBe(0);
        }
      },
    );
  },
);
