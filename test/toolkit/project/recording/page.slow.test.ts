/**
 * Runs the Python and Go recording writers exactly as the manual prints them, and
 * validates their output, without a binding, against the spec that `bisim init` generates.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { exampleFiles } from '../../lockExample.ts';
import { runInProcess } from '../../runInProcess.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';
import { noOptimizationEnvironment } from '../../toolchains.ts';
import { ToyProject } from '../../toyProject.ts';

function codeBlock(page: string, language: string): string {
  const text = readFileSync(new URL(`../../../../docs/bisim/${page}`, import.meta.url), 'utf8');
  return new RegExp(`\`\`\`${language} .*\n([^]*?)\`\`\``).exec(text)![1]!;
}
const isInstalled = (command: string, arg: string): boolean =>
  spawnSync(command, [arg]).status === 0;

let project: ToyProject;
beforeAll(() => {
  const specs = Object.entries(exampleFiles).filter(([path]) => path.startsWith('specs/Lock'));
  project = new ToyProject(Object.fromEntries(specs));
  mkdirSync(join(project.root, 'runs'));
});
afterAll(() => project.remove());

const languages = [
  {
    language: 'python',
    page: 'logs.md',
    file: 'ann.py',
    command: ['python3'],
    version: '--version',
  },
  {
    language: 'go',
    page: 'reference/traces.md',
    file: 'bob.go',
    command: ['go', 'run'],
    version: 'version',
  },
] as const;

describe.each(languages)(
  'the writer in $language',
  ({ language, page, file, command, version }) => {
    const [program, ...args] = command;
    const writer = codeBlock(page, language);

    it('has at most 30 lines', () => {
      expect(writer.trimEnd().split('\n').length).toBeLessThanOrEqual(30);
    });

    it.skipIf(!hasJava || !isInstalled(program, version))(
      `writes a run that the spec allows, and one that it does not (needs ${program} and Java)`,
      async ({ onTestFinished }) => {
        const name = file.replace(/\..*/, '');
        const recording = `runs/${name}.ndjson`;
        // The other writer has recorded a process of the same run.
        onTestFinished(() => rmSync(join(project.root, recording)));
        const validate = ['validate', 'specs/Lock.tla', recording, '--json'];
        const jar = { TLA2TOOLS_JAR: (await testJar()).path };
        // Go's build cache then has the standard library from the other tests.
        const env = { ...process.env, ...noOptimizationEnvironment };
        const runProgram = (text: string): void => {
          project.write({ [file]: text });
          execFileSync(program, [...args, file], { cwd: project.root, stdio: 'pipe', env });
        };
        runProgram(writer);
        const validRun = await runInProcess(project, validate, jar);
        expect(JSON.parse(validRun.stdout), validRun.stderr).toMatchObject({
          verdict: 'ok',
          hidden: ['line'],
          traces: [{ name: recording, verdict: 'accepted', events: 2 }],
        });
        runProgram(writer.replace('"Ask"', '"GiveBack"'));
        const invalidRun = await runInProcess(project, validate, jar);
        expect(JSON.parse(invalidRun.stdout), invalidRun.stderr).toMatchObject({
          verdict: 'violation',
          traces: [{ matched: 0, rejection: { falseGuard: { text: 'holder = c' } } }],
        });
      },
    );
  },
);
