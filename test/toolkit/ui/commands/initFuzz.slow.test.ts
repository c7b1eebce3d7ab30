/**
 * `bisim init --fuzz` writes a small replicated protocol. Each example must pass as written, and
 * fail after the edit that its comment describes.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import {
  clusterExamples,
  type ClusterLanguage,
} from '../../../../conformance/ui/commands/init/examples.ts';
import { commandWords } from '../../../../conformance/checks/replay/exec/commandWords.ts';
import { fuzzReportSchema } from '../../../../conformance/report/schemas/fuzzReport.ts';
import { initReportSchema } from '../../../../conformance/report/schemas/initReport.ts';
import { runInProcess } from '../../runInProcess.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';
import { hasToolchain, noOptimizationEnvironment } from '../../toolchains.ts';
import { ToyProject } from '../../toyProject.ts';

const cacheOwner = new ToyProject();
const projects = [cacheOwner];
afterAll(() => projects.forEach((project) => project.remove()));

function emptyProject(): ToyProject {
  const project = new ToyProject({}, cacheOwner.cache);
  projects.push(project);
  for (const name of ['bisim.config.ts', 'package.json', 'specs', 'src', 'test'])
    rmSync(join(project.root, name), { recursive: true, force: true });
  return project;
}

/** Does to the next line what the comment "To see a failure, …" says. */
const withDocumentedEdit = (source: string): string =>
  source.replace(
    /To see a failure, (?:delete the next line|change (\w+) to (\w+)).*\n(.*\n)/,
    (_, from: string | undefined, to: string, line: string) =>
      `\n${from === undefined ? '' : line.replace(from, to)}`,
  );

async function checkExample(language: ClusterLanguage | undefined): Promise<void> {
  const project = emptyProject();
  const environment = { ...noOptimizationEnvironment, TLA2TOOLS_JAR: (await testJar()).path };
  const flags = language === undefined ? [] : ['--language', language];
  const { stdout } = await runInProcess(project, ['init', '--fuzz', ...flags, '--json']);
  const { written, next } = initReportSchema.parse(JSON.parse(stdout));
  expect(next.at(-1)).toMatch(/^npx bisim fuzz /);
  const fuzz = async (steps: number) => {
    const args = [...commandWords(next.at(-1)!).slice(2), '--steps', `${steps}`, '--json'];
    const result = await runInProcess(project, args, environment);
    expect(result.stdout, result.stderr).toContain('bisim.fuzz.1');
    return fuzzReportSchema.parse(JSON.parse(result.stdout));
  };
  // Build in advance: on a busy machine, the first build can exceed the adapter's startup timeout.
  if (language === 'go' || language === 'rust') {
    const [program, ...args] = commandWords(clusterExamples[language].command);
    const env = { ...process.env, ...environment };
    execFileSync(program!, args, { cwd: project.root, env, input: '' });
  }
  const passed = await fuzz(3_000);
  expect(passed).toMatchObject({ verdict: 'ok', reason: null });
  expect(passed.gaps?.filter(({ accepted }) => accepted === undefined)).toEqual([]);
  expect(passed.checked).toEqual(
    expect.arrayContaining(['Agreement', 'linearizability', 'progress']),
  );
  for (const file of written)
    project.write({ [file]: withDocumentedEdit(readFileSync(join(project.root, file), 'utf8')) });
  expect((await fuzz(50_000)).failure).toMatchObject({ kind: 'rule' });
}

describe('init --fuzz', () => {
  for (const language of [undefined, ...(Object.keys(clusterExamples) as ClusterLanguage[])]) {
    it.skipIf(!hasJava || (language !== undefined && !hasToolchain(language)))(
      `writes an example in ${language ?? 'TypeScript'} that passes, and fails after its edit`,
      { timeout: 600_000 },
      () => checkExample(language),
    );
  }

  it.skipIf(!hasToolchain('go'))(
    'writes a Go helper that reports a panic, and continues to serve',
    { timeout: 600_000 },
    async () => {
      const project = emptyProject();
      await runInProcess(project, ['init', '--fuzz', '--language', 'go']);
      const requests = [
        { op: 'reset', seed: 1, detail: false },
        { op: 'start', node: 'a' },
        { op: 'deliver', node: 'a', from: 'b', id: 7 },
        { op: 'timer', node: 'a', name: 'heartbeat' },
      ];
      const output = execFileSync('go', ['run', './adapter'], {
        cwd: project.root,
        env: { ...process.env, ...noOptimizationEnvironment },
        input: requests.map((request) => JSON.stringify(request)).join('\n'),
        encoding: 'utf8',
      });
      expect(output.trimEnd().split('\n').slice(2)).toEqual([
        expect.stringMatching(/^@bisim {"error":"runtime error: index out of range.*goroutine/),
        '@bisim {"skipped":true}',
      ]);
    },
  );

  it('keeps an existing go.mod, and refuses to run twice', async () => {
    const project = emptyProject();
    project.write({ 'go.mod': 'module mine\n' });
    const args = ['init', '--fuzz', '--language', 'go'];
    expect((await runInProcess(project, args)).exitCode).toBe(0);
    expect(readFileSync(join(project.root, 'go.mod'), 'utf8')).toBe('module mine\n');
    expect((await runInProcess(project, args)).exitCode).toBe(2);
  });

  it.each(['c', 'cpp', 'c++'])('writes the header for %s, but only with --fuzz', async (name) => {
    const project = emptyProject();
    const { stderr } = await runInProcess(project, ['init', '--language', name]);
    expect(stderr).toContain(`--language ${name} needs --fuzz`);
    await runInProcess(project, ['init', '--fuzz', '--language', name]);
    expect(existsSync(join(project.root, 'adapter/bisim_cluster.h'))).toBe(true);
  });

  it('rejects the flag of another example', async () => {
    const project = emptyProject();
    const { stderr } = await runInProcess(project, ['init', '--fuzz', '--async']);
    expect(stderr).toContain('--fuzz cannot be combined with --async');
    expect(existsSync(join(project.root, 'cluster.ts'))).toBe(false);
  });
});
