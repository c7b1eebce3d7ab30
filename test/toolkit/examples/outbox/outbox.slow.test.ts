/** Checks the outbox of the manual, and saves and repeats a race that shows only at rest. */
import { cpSync, mkdirSync, readdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { runInProcess } from '../../runInProcess.ts';
import { hasJava } from '../../tlcPresent.ts';
import { ToyProject } from '../../toyProject.ts';

const source = readFileSync(join(import.meta.dirname, 'outbox.ts'), 'utf8');

function projectWith(outbox: string): ToyProject {
  const project = new ToyProject({ 'package.json': { type: 'module' } });
  onTestFinished(() => project.remove());
  cpSync(import.meta.dirname, project.root, { recursive: true });
  project.write({ 'outbox.ts': outbox });
  mkdirSync(join(project.root, 'node_modules'));
  symlinkSync(join(import.meta.dirname, '../../../..'), join(project.root, 'node_modules/bisim'));
  return project;
}

const replay = ['replay', 'binding.ts', '--steps', '500'];

it.skipIf(!hasJava)('reaches every state of the outbox', { timeout: 120_000 }, async () => {
  const { exitCode, stdout } = await runInProcess(projectWith(source), replay);
  expect(stdout).toContain('reached every state of the code: 36 states');
  expect(exitCode).toBe(0);
});

it.skipIf(!hasJava)(
  'loses a commit if messages must be in order',
  { timeout: 120_000 },
  async () => {
    const inOrder = 'commit === this.stored + 1 ? commit : this.stored';
    const project = projectWith(source.replace('Math.max(this.stored, commit)', inOrder));
    const found = await runInProcess(project, [...replay, '--save', 'saved']);
    expect(found.stdout).toContain('the guard that is false there: stored = made');
    const [saved] = readdirSync(join(project.root, 'saved'));
    const again = await runInProcess(project, [
      'replay',
      'binding.ts',
      '--trace',
      `saved/${saved}`,
    ]);
    expect(again.stdout).toMatch(/overlapped, the code can do AtRest here/);
    expect(again.exitCode).toBe(1);
  },
);

it.skipIf(!hasJava)(
  'says that an undeclared fault ends a race',
  { tags: 'full', timeout: 120_000 },
  async () => {
    const project = projectWith(source);
    const binding = readFileSync(join(project.root, 'binding.ts'), 'utf8');
    project.write({ 'binding.ts': binding.replace('faults: 0, ', '') });
    const { stdout } = await runInProcess(project, [...replay, '--verbose']);
    expect(stdout).toContain('the system was not checked at rest after an injected fault');
  },
);
