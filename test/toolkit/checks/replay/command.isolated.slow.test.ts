/**
 * Tests `bisim replay` through the built CLI: modes, saved failures and code that misbehaves. A
 * pure binding is a set of functions on immutable states, and a running binding drives a live,
 * mutable instance. A `missing` failure is a model step that the code cannot take, and a
 * `forbidden` failure is a step of the code that the model does not allow.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { bindingFiles } from '../../../../conformance/project/config/bindingFiles.ts';
import { type ReplayBindingOptions } from '../../../../conformance/checks/replay/replayBinding.ts';
import { replayBinding } from '../../../../conformance/ui/library/replayBinding.ts';
import {
  type ReplayReport,
  replayReportSchema,
} from '../../../../conformance/results/schemas/replayReport.ts';
import { blockForever } from '../../blockForever.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';
import { type CliResult, assertBuildIsFresh, toyFiles, ToyProject } from '../../toyProject.ts';

const runningBindingSource = `import { answer, apply, invoke } from '../src/register.ts';
type Args = { c: string };
type Subject = { state: any; answered: number };
const step = (name: any) => async (s: Subject, { c }: Args) => {
  const next = name(s.state, c);
  if (next === undefined) return false;
  s.state = next;
  if (name === answer) s.answered += 1;
  return true;
};
export const register = {
  name: 'running-register',
  spec: 'specs/Register.tla',
  model: 'specs/MCRegister.cfg',
  stepMs: 300,
  start: async ({ Clients }: { Clients: ReadonlySet<string> }): Promise<Subject> => ({
    state: { value: 'none', call: Object.fromEntries([...Clients].map((c) => [c, 'idle'])) },
    answered: 0,
  }),
  observe: async (s: Subject) => s.state,
  stop: async () => {},
  actions: { Invoke: step(invoke), Apply: step(apply), Answer: step(answer) },
};
`;
const pureBindingSource = toyFiles['test/register.ts'].replace(
  "spec: 'specs/Register.tla',",
  "spec: 'specs/Register.tla', model: 'specs/MCRegister.cfg',",
);
const registerSource = toyFiles['src/register.ts'];
/** A running binding with a seeded bug: it refuses Apply once it has answered twice. */
const failsAfterTwoAnswers = runningBindingSource.replace(
  'if (next === undefined) return false;',
  'if (next === undefined || (name === apply && s.answered > 1)) return false;',
);

let project: ToyProject;
beforeAll(async () => {
  assertBuildIsFresh();
  project = new ToyProject({
    'test/register.ts': pureBindingSource,
    'test/running.ts': runningBindingSource,
    'test/failsAfterTwoAnswers.ts': failsAfterTwoAnswers,
    // Apply loses the written value.
    'src/lossy.ts': registerSource.replace(', value: c }', ' }'),
    'test/lossy.ts': pureBindingSource.replaceAll('register.ts', 'lossy.ts'),
    // Answer has too weak a guard.
    'src/lax.ts': registerSource.replace("s.call[c] === 'applied' ?", "s.call[c] !== 'open' ?"),
    'test/lax.ts': pureBindingSource.replaceAll('register.ts', 'lax.ts'),
    'test/laxRunning.ts': runningBindingSource
      .replaceAll('register.ts', 'lax.ts')
      .replace(
        'name(s.state, c);',
        "name(s.state, c); if (name === answer && s.state.call[c] === 'idle') { s.state = { ...s.state, value: 'none' }; return true; }",
      ),
  });
  // Without this, the separate cache would download the TLC jar again.
  if (hasJava) vi.stubEnv('TLA2TOOLS_JAR', (await testJar()).path);
  vi.stubEnv('BISIM_CACHE', project.cache);
});
afterAll(() => {
  vi.unstubAllEnvs();
  project.remove();
});

/**
 * Replays in this process, because starting the CLI takes longer than most runs. `here: true` also
 * keeps the code in the current thread instead of a worker.
 */
async function replayInProcess(
  path: string,
  options: ReplayBindingOptions = {},
): Promise<ReplayReport> {
  const boundFiles = await bindingFiles({ path, from: project.root });
  const { report } = await replayBinding(boundFiles, {
    from: project.root,
    here: true,
    ...options,
  });
  return replayReportSchema.parse(report);
}

async function replayWithCli(...args: string[]): Promise<CliResult & { report: ReplayReport }> {
  const result = await project.run(['replay', '--json', ...args]);
  expect(result.stderr).not.toMatch(/^\s+at /m);
  const json: unknown = JSON.parse(result.stdout);
  return { ...result, report: replayReportSchema.parse(json) };
}

describe.skipIf(!hasJava)('bisim replay', () => {
  it('replays every edge of pure code', async () => {
    const first = await replayWithCli('test/register.ts');
    expect(first.report).toMatchObject({ verdict: 'ok', mode: 'edges', subject: 'pure' });
    expect(first.exitCode).toBe(0);
    expect(first.report.edges).toBeGreaterThan(20);
    expect(first.report.replayed).toBe(first.report.edges);
    // Known-bad cases are deliberately corrupted models that replay must reject.
    expect(first.report.knownBad.length).toBe(2);
  });

  it(
    'stops code whose promise never settles or that loops forever, and reports uncaught errors',
    { tags: 'full' },
    async () => {
      const hang = 'if (name === answer) return new Promise(() => {});';
      project.write({
        'test/hang.ts': runningBindingSource.replace('const next =', `${hang} const next =`),
        'test/loop.ts': runningBindingSource.replace(
          'const next =',
          `${blockForever} const next =`,
        ),
        'test/stray.ts': runningBindingSource.replace(
          'const next =',
          "void Promise.reject(new Error('stray')); const next =",
        ),
      });
      const hangResult = await replayWithCli('test/hang.ts');
      expect([hangResult.exitCode, hangResult.report.failures[0]!.kind]).toEqual([1, 'no-answer']);
      const loopResult = await replayWithCli('test/loop.ts', '--timeout', '5');
      expect([loopResult.exitCode, loopResult.report.verdict]).toEqual([4, 'unknown']);
      expect(loopResult.report.reason).toMatch(
        /was still blocking its thread .*\(last started: \w+\)$/,
      );
      const uncaught = await replayWithCli('test/stray.ts', '--steps', '200');
      expect(uncaught.exitCode).toBe(1);
      expect(uncaught.report.failures.at(-1)!.summary).toContain(
        'the code left a rejected promise unhandled: stray',
      );
    },
  );

  it('leaves no files behind except the saved failures', { tags: 'full' }, () => {
    expect(readdirSync(project.temporary)).toEqual([]);
    expect(readdirSync(join(project.root, 'kept')).length).toBe(4);
  });
});
