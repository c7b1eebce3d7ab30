/** Plants the README's bug in the example of `bisim init`, and compares the output that it quotes. */
import { mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { projectExamples } from '../../../conformance/ui/commands/init/examples.ts';
import { readTemplates } from '../../../conformance/ui/commands/init/templates.ts';
import { runInProcess } from '../runInProcess.ts';
import { hasJava, testJar } from '../tlcPresent.ts';
import { ToyProject } from '../toyProject.ts';

const repository = resolve(import.meta.dirname, '../../..');
const toy = new ToyProject();
afterAll(() => toy.remove());

it.skipIf(!hasJava)('quotes the failure that replay prints (needs Java)', async () => {
  const files = readTemplates(projectExamples.pure.files);
  files['src/lock.ts'] = files['src/lock.ts']!.replace('lock.holder !== undefined || ', '');
  files['package.json'] = '{"type":"module"}';
  for (const [path, text] of Object.entries(files)) toy.write({ [`lock/${path}`]: text });
  const project = { root: join(toy.root, 'lock'), temporary: toy.temporary, cache: toy.cache };
  mkdirSync(join(project.root, 'node_modules'));
  symlinkSync(repository, join(project.root, 'node_modules/bisim'));
  const environment = { TLA2TOOLS_JAR: (await testJar()).path };
  const result = await runInProcess(project, ['replay', 'test/lockBinding.ts'], environment);
  expect(result.exitCode).toBe(1);
  const readme = readFileSync(join(repository, 'README.md'), 'utf8');
  const [, quoted] = /^```text test=.*\n([^]*?)^```/m.exec(readme)!;
  for (const lines of quoted!.split('…\n')) expect(result.stdout).toContain(lines);
});

it('installs the version that is built', () => {
  const read = (path: string): string => readFileSync(join(repository, path), 'utf8');
  const { version } = JSON.parse(read('package.json')) as { version: string };
  expect(read('README.md')).toContain(`./bisim-${version}.tgz`);
  expect(read('CHANGELOG.md')).toContain(`\n## ${version}\n`);
});
