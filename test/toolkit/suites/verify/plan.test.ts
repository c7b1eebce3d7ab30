/**
 * Tests the order of the tasks of `bisim verify`, and which spec mutants are sampled for
 * confirmation by TLC. No task is actually run. The task 'negative controls' checks that faulty
 * inputs are rejected.
 */
import { describe, expect, it } from 'vitest';
import type { Model, Mutant, Project } from '../../../../conformance/project/config/project.ts';
import { modelRow } from '../../../../conformance/project/config/manifests.ts';
import { plan, type Plan, type PlanOptions } from '../../../../conformance/suites/verify/plan.ts';
import { Scheduler } from '../../../../conformance/suites/verify/schedule.ts';
import { isSampledForTlc } from '../../../../conformance/suites/mutate/seeded.ts';

function modelOf(name: string, row: object): Model {
  const cfg = `${name}.cfg`;
  const parsedRow = modelRow.parse({ model: name, cfg, mode: 'check', ...row });
  return {
    name,
    row: parsedRow,
    specDirectory: 'specs',
    module: `${name}.tla`,
    cfg,
    hash: name,
    binding: {},
  } as Model;
}

function mutantOf(id: string, kind: Mutant['kind'], model: Model): Mutant {
  return { row: { id, file: 'Lock.tla' }, kind, model, control: model } as Mutant;
}

function schedule(
  tasks: Plan['tasks'],
  threads: number,
  run: (task: { name: string }) => Promise<void>,
) {
  const scheduler = new Scheduler({ threads, memoryMb: Infinity });
  const { signal } = new AbortController();
  return Promise.all(tasks.map((job) => scheduler.run(job, signal, () => run(job.task))));
}

const smallModel = modelOf('Small', { expect: { generated: 100 } });
const largeModel = modelOf('Large', { seconds: 60 });
const livenessModel = modelOf('Live', { mode: 'liveness', seconds: 10 });

describe('the tasks of verify', () => {
  const mutants = [
    mutantOf('Starves', 'spec', livenessModel),
    ...['C1', 'C2'].map((id) => mutantOf(id, 'code', largeModel)),
    ...['L1', 'L2'].map((id) => mutantOf(id, 'spec', largeModel)),
    mutantOf('S1', 'spec', smallModel),
  ];
  const project = {
    models: [smallModel, livenessModel, largeModel],
    mutants,
    proofs: [],
    combinations: [],
    harnesses: [],
    races: [],
    clusters: [],
    limits: { timeoutMs: 1, memoryMb: 2_048 },
  } as Partial<Project> as Project;

  it('run longest first, counting the mutants that must follow a model', async () => {
    const { tasks } = plan(project, { tier: 'fast', java: true });
    const started: string[] = [];
    const run = ({ name }: { name: string }) => Promise.resolve(void started.push(name));
    await schedule(tasks, 1, run);
    expect(started).toEqual([
      'Large',
      'Live',
      'spec mutant Starves of Live',
      'Small',
      'spec mutants of Large',
      'code mutants of Large',
      'spec mutants of Small',
      'negative controls',
    ]);
  });

  it('reserve the whole heap for a model of unknown size, but not for a small one', () => {
    const { tasks } = plan(project, { tier: 'fast', java: true });
    const memoryOf = (name: string) => tasks.find(({ task }) => task.name === name)!.memoryMb;
    expect(memoryOf('Large')).toBeGreaterThan(2_048);
    expect(memoryOf('Small')).toBeLessThan(1_024);
  });

  it('let a harness start at once, unless a model may be driving the same system', () => {
    const awaitedWith = (isRunning: boolean) => {
      const models = [
        { ...modelOf('Replayed', { replay: true }), binding: { isRunning, path: 'a' } },
      ];
      const harnesses = [{ name: 'whole', specDirectory: 'specs', path: 'whole.ts' }];
      const withHarness = { ...project, models, mutants: [], harnesses, directories: [] };
      const { tasks } = plan(withHarness as object as Project, { tier: 'fast', java: true });
      return tasks.find(({ task }) => task.kind === 'harness')!.after;
    };
    expect([awaitedWith(false), awaitedWith(true)]).toEqual([[], ['Replayed']]);
  });

  it('follow the order of the spec directories in the config', async () => {
    const modelInFirstDirectory = { ...smallModel, specDirectory: 'first' };
    const twoDirectories = {
      ...project,
      models: [modelInFirstDirectory, largeModel],
      mutants: [mutantOf('L1', 'spec', largeModel), mutantOf('C1', 'code', modelInFirstDirectory)],
    };
    const started: string[] = [];
    const run = ({ name }: { name: string }) => Promise.resolve(void started.push(name));
    await schedule(plan(twoDirectories, { tier: 'fast', java: true }).tasks, 1, run);
    expect(started).toEqual([
      'Small',
      'code mutants of Small',
      'Large',
      'spec mutants of Large',
      'negative controls',
    ]);
  });

  it('make code mutants wait for the graph of their model, even if workers are idle', async () => {
    const { tasks } = plan(project, { tier: 'fast', java: true });
    const events: string[] = [];
    const run = async ({ name }: { name: string }): Promise<void> => {
      events.push(name);
      await new Promise(setImmediate);
      events.push(`end of ${name}`);
    };
    await schedule(tasks, tasks.length, run);
    expect(events.slice(events.indexOf('end of Large'))).toContain('code mutants of Large');
  });
});

describe('the spec mutants that TLC cross-checks', () => {
  const ids = Array.from({ length: 100 }, (_, i) => `M${i}`);
  const sampledIds = (hash: string): string[] =>
    ids.filter((id) => isSampledForTlc(mutantOf(id, 'spec', { ...smallModel, hash }), 1));

  it('are about a tenth of all mutants, and stay the same while the spec is unchanged', () => {
    expect(sampledIds('one')).toEqual(sampledIds('one'));
    expect(sampledIds('one').length).toBeGreaterThan(3);
    expect(sampledIds('one').length).toBeLessThan(20);
  });

  it('eventually include every mutant as the spec changes, even with a fixed seed', () => {
    const everSampled = new Set(
      Array.from({ length: 80 }, (_, edit) => sampledIds(`edit ${edit}`)).flat(),
    );
    expect(everSampled.size).toBe(ids.length);
  });
});

describe('--only', () => {
  const models = [smallModel, modelOf('Huge', { tier: 'long' })];
  const project = {
    models,
    mutants: [],
    proofs: [],
    combinations: [],
    harnesses: [],
    races: [],
    clusters: [],
    limits: { timeoutMs: 1, memoryMb: 2_048 },
  } as Partial<Project> as Project;
  const names = (options: Partial<PlanOptions>): string[] =>
    plan(project, { tier: 'fast', java: false, ...options }).tasks.map(({ task }) => task.name);

  it.each([
    [{ only: ['specs'] }, ['Small']],
    [{ only: ['specs/'], isTierExplicit: true }, ['Small']],
    [{ only: ['specs'], tier: 'long' }, ['Small', 'Huge']],
    [{ only: ['Hug'] }, ['Huge']],
    [{ only: ['Small', 'Hug'] }, ['Small', 'Huge']],
  ] as const)('with %j selects %j', (options, expected) => {
    expect(names(options)).toEqual(expected);
  });

  it('is a usage error if it selects nothing', () => {
    expect(() => names({ only: ['Smal1'] })).toThrow(
      expect.objectContaining({
        message: expect.stringContaining('--only Smal1 matches no model'),
        next: expect.stringContaining('the nearest are Small'),
      }),
    );
    expect(() => names({ only: ['Huge'], isTierExplicit: true })).toThrow('long tier');
    expect(() => names({ only: ['Small', 'Hugo'] })).toThrow('--only Hugo matches no model');
  });
});

it('refuses the mode "simulation", and names "simulate"', () => {
  expect(() => modelOf('Walked', { mode: 'simulation' })).toThrow('simulate');
});
