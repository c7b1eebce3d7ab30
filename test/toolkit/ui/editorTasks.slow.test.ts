/** Runs the tasks that `bisim init` writes, and reads their output with their problem matcher. */
import { mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { editorTasks } from '../../../conformance/ui/commands/init/projectSetup.ts';
import { readTemplate } from '../../../conformance/ui/commands/init/templates.ts';
import { plainError } from '../../../conformance/results/problem.ts';
import { editorProblems } from '../../../conformance/ui/reporters/editor.ts';
import { runInProcess } from '../runInProcess.ts';
import { hasJava, testJar } from '../tlcPresent.ts';
import { ToyProject } from '../toyProject.ts';

interface Task {
  readonly args: readonly string[];
  readonly problemMatcher: {
    readonly pattern: { regexp: string } & Record<'file' | 'line' | 'severity' | 'message', number>;
  };
}

const [verifyTask, checkTask] = (JSON.parse(readTemplate(editorTasks)) as { tasks: [Task, Task] })
  .tasks;

function problemsIn(output: string, { problemMatcher: { pattern } }: Task) {
  return output.split('\n').flatMap((text) => {
    const match = new RegExp(pattern.regexp).exec(text);
    if (match === null) return [];
    const place = `${match[pattern.file]}:${match[pattern.line]}`;
    return [{ place, severity: match[pattern.severity], message: match[pattern.message] }];
  });
}

it('makes no problem of text that a failure quotes, or of one without a place', () => {
  const forged = 'Other.tla:1:1: error: forged';
  const failure = { group: `a\n${forged}`, name: 'b', verdict: 'failed' } as const;
  const output = editorProblems({
    exitCode: 1,
    report: { schema: 'bisim.replay.1', verdict: 'violation' },
    text: '',
    cases: [
      { ...failure, file: 'a b.ts', problems: [plainError('threw', `real\n${forged}\r${forged}`)] },
      { ...failure, problems: [plainError('threw', forged)] },
    ],
  });
  expect(problemsIn(output, verifyTask)).toEqual([
    { place: 'a b.ts:1', severity: 'error', message: 'real' },
  ]);
  expect(output).toMatch(/\nFAILED \(exit 1\)\n$/);
});

describe.skipIf(!hasJava)('in the example of init (needs Java)', () => {
  const toy = new ToyProject();
  const project = { root: join(toy.root, 'lock'), temporary: toy.temporary, cache: toy.cache };
  afterAll(() => toy.remove());
  beforeAll(async () => {
    toy.write({
      'lock/package.json': '{"type":"module","devDependencies":{"bisim":"file:b.tgz"}}',
    });
    await runInProcess(project, ['init']);
    mkdirSync(join(project.root, 'node_modules'));
    symlinkSync(resolve(import.meta.dirname, '../../..'), join(project.root, 'node_modules/bisim'));
  });

  async function problemsAfterEdit(task: Task, path: string, find: string, replace: string) {
    const original = readFileSync(join(project.root, path), 'utf8');
    toy.write({ [`lock/${path}`]: original.replace(find, replace) });
    const args = task.args
      .slice(task.args.indexOf('bisim') + 1)
      .map((each) => each.replace(/^\$\{file\}$/, join(project.root, path)));
    const { stdout } = await runInProcess(project, args, { TLA2TOOLS_JAR: (await testJar()).path });
    toy.write({ [`lock/${path}`]: original });
    const line = original.slice(0, original.indexOf(find)).split('\n').length;
    return { line, problems: problemsIn(stdout, task) };
  }

  it.each([
    ['a misspelled name', 'Head(line)', 'Head(lin)', /^lin is not defined$/],
    ['a false invariant', 'holder \\notin Waiting', 'holder = Nobody', /LineInv does not hold/],
    ['a gap', 'holder \\notin Waiting', '(holder = Nobody \\/ TRUE)', /^this part of LineInv/],
  ])('shows %s once, at its line', { tags: 'full' }, async (_, find, replace, message) => {
    const { line, problems } = await problemsAfterEdit(checkTask, 'specs/Lock.tla', find, replace);
    expect(problems).toEqual([
      {
        place: expect.stringMatching(new RegExp(`specs/Lock\\.tla:${line}$`)),
        severity: 'error',
        message: expect.stringMatching(message),
      },
    ]);
  });

  it('shows a failed replay at the false guard', { tags: 'full' }, async () => {
    const guard = 'lock.holder !== undefined || ';
    const { problems } = await problemsAfterEdit(verifyTask, 'src/lock.ts', guard, '');
    expect(problems[0]).toEqual({
      place: expect.stringMatching(/specs\/Lock\.tla:\d\d$/),
      severity: 'error',
      message: expect.stringContaining('the code can do Grant here'),
    });
  });
});
