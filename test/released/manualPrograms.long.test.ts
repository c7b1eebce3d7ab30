/**
 * A release's `programs.tar.gz` has ten correct programs, which a language model wrote from that release's
 * manual alone. `affectedPrograms.tar.gz` has twenty more, for which it also read the next release's manual
 * and changelog, to find what those changes could affect. Each line of a program's file `commands` passed on
 * the release.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { describe, expect, it } from 'vitest';
import { hasJava } from '../toolkit/tlcPresent.ts';
import { hasToolchain } from '../toolkit/toolchains.ts';
import { commandScripts } from './packages.ts';
import { installation, unpack } from './unpack.ts';

const archives = ['a6af2f88/programs', 'e0f6f556/programs', 'e0f6f556/affectedPrograms'];

describe.skipIf(!hasJava || !hasToolchain('python')).each(archives)(
  'a program of %s',
  (archive) => {
    const folder = installation();
    unpack(`${archive}.tar.gz`, folder);

    it.each(readdirSync(folder).filter((name) => name !== 'node_modules'))(
      'still passes: %s',
      async (name) => {
        const cwd = join(folder, name);
        for (const command of readFileSync(join(cwd, 'commands'), 'utf8').trim().split('\n')) {
          const [program = '', ...args] = command.split(' ');
          if (program !== 'node')
            args.unshift(join(folder, 'node_modules', commandScripts[program]!));
          const { exitCode, all } = await execa(process.execPath, args, {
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
