/**
 * Verifies the further TypeScript examples of `bisim init` as they are written. In CI, package.slow.test.ts
 * verifies the default one, and init.slow.test.ts and pluscal.slow.test.ts replay two of these.
 */
import { symlinkSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { runInProcess } from '../../runInProcess.ts';
import { hasJava } from '../../tlcPresent.ts';
import { emptyProject } from './languageExamples.ts';

const repository = fileURLToPath(new URL('../../../..', import.meta.url));

it.skipIf(!hasJava).each(['--pluscal', '--async', '--async --postgres'])(
  'the example of init %s passes verify',
  async (flags) => {
    const project = emptyProject();
    project.write({
      'package.json': { type: 'module', devDependencies: { bisim: 'file:bisim.tgz' } },
    });
    await runInProcess(project, ['init', ...flags.split(' ')]);
    mkdirSync(join(project.root, 'node_modules'));
    symlinkSync(repository, join(project.root, 'node_modules/bisim'));
    const { exitCode, stdout, stderr } = await runInProcess(project, ['verify', '--no-cache']);
    expect(exitCode, stdout + stderr).toBe(0);
    expect(stdout).toMatch(/Mutants +\d+ of \d+ planted bugs detected \(\w+ 1 of 1, \w+ 1 of 1/);
  },
  1_800_000,
);
