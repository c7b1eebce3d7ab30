/** Plants bugs in the example of `bisim init`, and compares the output with what the pages quote. */
import { mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { projectExamples } from '../../../conformance/ui/commands/init/examples.ts';
import { readTemplates } from '../../../conformance/ui/commands/init/templates.ts';
import { runInProcess } from '../runInProcess.ts';
import { hasJava, testJar } from '../tlcPresent.ts';
import { ToyProject } from '../toyProject.ts';

const repository = resolve(import.meta.dirname, '../../..');
const toy = new ToyProject();
afterAll(() => toy.remove());

async function replayWith(name: string, correct: string, wrong: string): Promise<string> {
  const files = readTemplates(projectExamples.pure.files);
  files['src/lock.ts'] = files['src/lock.ts']!.replace(correct, wrong);
  files['package.json'] = '{"type":"module"}';
  for (const [path, text] of Object.entries(files)) toy.write({ [`${name}/${path}`]: text });
  const project = { root: join(toy.root, name), temporary: toy.temporary, cache: toy.cache };
  mkdirSync(join(project.root, 'node_modules'));
  symlinkSync(repository, join(project.root, 'node_modules/bisim'));
  const environment = { TLA2TOOLS_JAR: (await testJar()).path };
  const result = await runInProcess(project, ['replay', 'test/lockBinding.ts'], environment);
  expect(result.exitCode).toBe(1);
  return result.stdout;
}

describe.skipIf(!hasJava)('a failure of replay (needs Java)', () => {
  it('is quoted in the tutorial', async () => {
    const stdout = await replayWith('tutorial', 'line: rest', 'line: lock.line');
    const text = readFileSync(join(repository, 'docs/bisim/ten-minutes.md'), 'utf8');
    const [, quoted] = /^```text test=\S*readme.*\n([^]*?)^```/m.exec(text)!;
    for (const lines of quoted!.split('…\n')) expect(stdout).toContain(lines);
  });

  it.each([
    [
      'refusal',
      'first === undefined',
      '!first || rest.length > 0',
      /Lock\.tla:39:1: .*\n +39 \| Grant ==/,
    ],
    ['exception', 'line: rest', 'line: rest.x.y', /lock\.ts:17\)\n +17 \| .*rest\.x\.y/],
  ])('has the source line of the %s', { tags: 'full' }, async (name, correct, wrong, excerpt) => {
    expect(await replayWith(name, correct, wrong)).toMatch(excerpt);
  });

  it('names state in a module as the one cause', { tags: 'full' }, async () => {
    const wrong = '(line = [...line, client]) };\n}\nlet line = [];';
    const stdout = await replayWith('module', '[...lock.line, client] };\n}', wrong);
    expect(stdout).toMatch(/^unstable: Ask[^]*a variable of a module/);
    expect(stdout).not.toContain('forbidden');
  });
});

it('installs the version that is built', () => {
  const read = (path: string): string => readFileSync(join(repository, path), 'utf8');
  const { version } = JSON.parse(read('package.json')) as { version: string };
  expect(read('README.md')).toContain(`./bisim-${version}.tgz`);
  expect(read('CHANGELOG.md')).toContain(`\n## ${version}\n`);
});
