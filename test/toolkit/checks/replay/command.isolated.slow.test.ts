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
import { type ReplayBindingOptions } from '../../../../conformance/checks/code/replayBinding.ts';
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
 * Replays in this process, because starting the CLI takes longer than most runs. `isInMemory` also
 * keeps the code in the current thread instead of a worker.
 */
async function replayInProcess(
  path: string,
  options: ReplayBindingOptions = {},
): Promise<ReplayReport> {
  const boundFiles = await bindingFiles({ path, from: project.root });
  const { report } = await replayBinding(
    { ...boundFiles, isInMemory: true },
    {
      from: project.root,
      ...options,
    },
  );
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

  for (const mode of ['tours', 'walk', 'simulate'] as const) {
    it(`runs mode ${mode} on pure and on running code`, { tags: 'full' }, async () => {
      for (const binding of ['test/register.ts', 'test/running.ts']) {
        const report = await replayInProcess(binding, { mode, num: 5, steps: 300, depth: 40 });
        expect([report.verdict, report.reason]).toEqual(['ok', null]);
        expect(report.paths).toBeGreaterThan(0);
        expect(report.knownBad.length).toBeGreaterThan(0);
        expect(report.knownBad.every(({ rejected }) => rejected)).toBe(true);
        if (mode === 'tours') expect(report.replayed).toBe(report.edges);
        if (mode === 'simulate') expect(report.mode).toBe('simulation');
      }
    });
  }

  it(
    'splits tours into shards and threads that together cover every edge',
    { tags: 'full' },
    async () => {
      const unsharded = (
        await replayWithCli('test/running.ts', '--mode', 'tours', '--workers', '2')
      ).report;
      expect(unsharded).toMatchObject({ verdict: 'ok', replayed: unsharded.edges });
      const boundFiles = await bindingFiles({ path: 'test/running.ts', from: project.root });
      const coveredEdges = new Set<number>();
      let paths = 0;
      for (const index of [0, 1, 2]) {
        const shard = { index, count: 3 };
        const shardOutcome = await replayBinding(
          { ...boundFiles, isInMemory: true },
          {
            from: project.root,
            mode: 'tours',
            shard,
          },
        );
        // The outcome has one flag per edge, which is 1 if this shard replayed the edge.
        shardOutcome.taken!.forEach((isCovered, edge) => isCovered === 1 && coveredEdges.add(edge));
        paths += shardOutcome.report.paths;
      }
      expect([paths, coveredEdges.size]).toEqual([unsharded.paths, unsharded.edges]);
      const emptyShard = { mode: 'tours', shard: { index: 999, count: 1000 } } as const;
      expect(await replayInProcess('test/running.ts', emptyShard)).toMatchObject({
        verdict: 'violation',
        failures: [{ kind: 'empty' }],
      });
    },
  );

  for (const [name, binding, kind] of [
    ['a lost update', 'test/lossy.ts', 'missing'],
    ['a missing guard', 'test/lax.ts', 'forbidden'],
    ['a missing guard in running code', 'test/laxRunning.ts', 'forbidden'],
    ['a bug that appears only after two answers', 'test/failsAfterTwoAnswers.ts', 'missing'],
  ] as const) {
    it(
      `finds ${name}, and saves a trace that reproduces the failure`,
      { tags: 'full' },
      async () => {
        const report = await replayInProcess(binding, { save: `kept/${kind} 'of' ${name}` });
        expect(report.verdict).toBe('violation');
        const failure = report.failures.find((each) => each.kind === kind)!;
        expect(failure.saved).toMatch(/register-[0-9a-f]{12}\.itf\.json$/);
        // `saved` is the path of the trace file, and `repeat` is the command that replays it.
        expect(failure.repeat).toContain('--trace');
        expect(failure.enabled?.length).toBeGreaterThan(0);
        // A forbidden step may leave the state unchanged, so only a missing step must have
        // differences.
        if (kind === 'missing') expect(failure.differences.length).toBeGreaterThan(0);
        if (failure.kind === 'forbidden' && binding === 'test/lax.ts') {
          expect(failure.falseGuards).toEqual(['call[c] = "applied"']);
        }
        const { '#meta': meta } = JSON.parse(readFileSync(failure.saved!, 'utf8')) as {
          '#meta': { format: string };
        };
        expect(meta.format).toBe('ITF');
        const rerun = await replayInProcess(binding, { traces: [failure.saved!] });
        expect(rerun).toMatchObject({ verdict: 'violation', mode: 'trace', paths: 1 });
        expect(rerun.failures[0]).toMatchObject({ kind, action: failure.action });
        const correctBinding =
          report.subject === 'running' ? 'test/running.ts' : 'test/register.ts';
        const onCorrectCode = await replayInProcess(correctBinding, { traces: [failure.saved!] });
        expect([onCorrectCode.verdict, onCorrectCode.failures]).toEqual(['ok', []]);
      },
    );
  }

  it.each(['test/register.ts', 'test/running.ts'])(
    'still checks the action name of a trace step whose argument names are wrong, and warns (%s)',
    async (binding) => {
      const state = (c1: string) => ({ value: 'none', call: { c1, c2: 'idle' } });
      const warnings: string[] = [];
      const verdictOf = async (action: string, args: object): Promise<string> => {
        project.write({
          't.itf.json': {
            states: [state('idle'), { '#meta': { action, args }, ...state('open') }],
          },
        });
        const onWarning = (text: string): void => void warnings.push(text);
        return (await replayInProcess(binding, { traces: ['t.itf.json'], onWarning })).verdict;
      };

      // The step is really Invoke(c). Wrong argument names are tolerated, but a wrong action is
      // not.
      await expect(verdictOf('Answer', { client: 'c1' })).rejects.toThrow('does not fit the model');
      expect(await verdictOf('Invoke', { client: 'c1' })).toBe('ok');
      expect(await verdictOf('Invoke', { c: 'c1', to: 'c2' })).toBe('ok');
      expect(await verdictOf('Invoke', {})).toBe('ok');
      if (binding.includes('running')) expect(await verdictOf('Next', {})).toBe('ok');
      else await expect(verdictOf('Next', {})).rejects.toThrow('Next');
      expect(warnings.slice(1)).toEqual([
        "t.itf.json: the spec declares Invoke(c), but the trace passes 'client'; the step is tried with every possible argument value",
        "t.itf.json: the spec declares Invoke(c), but the trace passes 'c', 'to'; the extra arguments are ignored",
        't.itf.json: the spec declares Invoke(c), but the trace passes no arguments; the step is tried with every possible argument value',
        't.itf.json: Next is not an action of the spec',
      ]);
    },
  );

  it('shrinks a failure that occurs late in a long walk', async () => {
    const report = await replayInProcess('test/failsAfterTwoAnswers.ts', {
      mode: 'walk',
      depth: 200,
    });
    const [failure] = report.failures;
    // `foundSteps` is the length of the failing path before it was shrunk.
    expect(failure!.foundSteps).toBeGreaterThanOrEqual(failure!.steps!);
    // Two complete calls of three steps each, then the third call's Invoke and its refused Apply.
    expect(failure!.steps).toBe(8);
    expect(failure!.path!.length).toBe(7);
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
