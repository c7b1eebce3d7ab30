/** Finds the races of docs/bisim/races.md, and applies its fixes as the page prints them. */
import { cpSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { runInProcess } from '../../runInProcess.ts';
import { ToyProject } from '../../toyProject.ts';

const repository = join(import.meta.dirname, '../../../..');
const example = join(repository, 'test/toolkit/examples/stock');
const page = readFileSync(join(repository, 'docs/bisim/races.md'), 'utf8');
const blocks = [...page.matchAll(/^```\w+ test=\S+\n([^]*?)^```/gm)].map(([, body]) => body!);
const [failure, fix, pass, dynamoFix] = blocks as [string, string, string, string];

async function replay(
  binding: string,
  steps: number,
  files: Record<string, string> = {},
): ReturnType<typeof runInProcess> {
  const project = new ToyProject({ 'package.json': { type: 'module' } });
  onTestFinished(() => project.remove());
  cpSync(example, project.root, { recursive: true });
  project.write(files);
  mkdirSync(join(project.root, 'node_modules'));
  symlinkSync(repository, join(project.root, 'node_modules/bisim'));
  symlinkSync(
    join(repository, 'node_modules/@aws-sdk'),
    join(project.root, 'node_modules/@aws-sdk'),
  );
  return runInProcess(project, ['replay', binding, '--steps', String(steps)]);
}

function withFunction(file: string, source: string): Record<string, string> {
  const text = readFileSync(join(example, file), 'utf8');
  return { [file]: text.slice(0, text.indexOf('export async function')) + source };
}

it('finds the race in memory, and passes its fix', async () => {
  const racy = await replay('races.ts', 1_000);
  expect(racy.exitCode).toBe(1);
  for (const lines of failure.split('…\n')) expect(racy.stdout).toContain(lines);
  const fixed = await replay('races.ts', 1_000, withFunction('shop.ts', fix));
  expect(fixed.exitCode).toBe(0);
  expect(fixed.stdout).toContain(pass);
});

it('finds the race on DynamoDB, and passes its fix', { tags: 'full' }, async () => {
  const racy = await replay('dynamoRaces.ts', 60);
  expect(racy.exitCode, racy.stdout + racy.stderr).toBe(1);
  const fixed = await replay('dynamoRaces.ts', 60, withFunction('dynamoShop.ts', dynamoFix));
  expect(fixed.exitCode, fixed.stdout).toBe(0);
});
