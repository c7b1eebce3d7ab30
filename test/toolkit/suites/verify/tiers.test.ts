/** Tests which checks each value of `--tier` plans, and what its report claims. No task is run. */
import { describe, expect, it } from 'vitest';
import { runSlots } from '../../../../conformance/suites/harness/runSlots.ts';
import { modelRow } from '../../../../conformance/project/config/manifests.ts';
import type { Model, Mutant, Project } from '../../../../conformance/project/config/project.ts';
import type { Tier, TierSelection } from '../../../../conformance/base/limits/tiers.ts';
import type { VerifyRun } from '../../../../conformance/results/verify/verifyRun.ts';
import { formatVerifyReport } from '../../report/verifyTerminal.ts';
import { isOpen } from '../../../../conformance/base/verdict/conclude.ts';
import { gap } from '../../../../conformance/base/verdict/findings.ts';
import { plan, type PlanOptions } from '../../../../conformance/suites/verify/plan.ts';
import { summarize } from '../../../../conformance/suites/verify/summary.ts';
import { emptyReport, emptyResult } from '../../../../conformance/suites/verify/task.ts';
import type { Shard } from '../../../../conformance/base/collections/shard.ts';
import { passingFindings, warning as warningProblem } from '../../report/verifyReports.ts';
import { verifyJson } from '../../../../conformance/report/outcomes/verifyJson.ts';

function modelOf(name: string, tier: Tier, spec: string, specDirectory = 'locks'): Model {
  const row = modelRow.parse({ model: name, cfg: 'M.cfg', mode: 'check', replay: true, tier });
  const bound = ['Tick', `${spec}Step`];
  const binding = { spec: `${spec}.tla` };
  return { name, row, specDirectory, module: `${name}.tla`, bound, binding } as object as Model;
}

const patchOf = (id: string) => ({ id, file: 'Lock.tla', find: 'x', replace: id });
const mutantOf = (id: string, kind: Mutant['kind'], model: Model): Mutant =>
  ({ row: patchOf(id), kind, model, control: model }) as Mutant;

const tiny = modelOf('Tiny', 'first', 'Lock');
const usual = modelOf('Usual', 'fast', 'Lock');
const huge = modelOf('Huge', 'long', 'Lock');
const queue = modelOf('Queue', 'fast', 'Queue', 'queues');
const proofMutants = [patchOf('P1'), { ...patchOf('P2'), tier: 'long' }];
const project = {
  directories: [],
  models: [tiny, usual, huge, queue],
  mutants: [mutantOf('T1', 'code', tiny), mutantOf('U1', 'code', usual)],
  proofs: [
    { name: 'Proof', specDirectory: 'locks', row: { tier: 'first' }, mutants: proofMutants },
  ],
  combinations: [
    { name: 'Generated', specDirectory: 'locks', row: { states: { fast: 1, long: 2 } } },
  ],
  harnesses: ['locks', 'queues'].map((specDirectory) => ({
    name: `${specDirectory} nodes`,
    specDirectory,
  })),
  races: [],
  clusters: [{ name: 'raft', tier: 'fast', shards: 1 }],
  tierCommands: { fast: 'make verify' },
  limits: { memoryMb: 2_048 },
  seed: 1,
} as object as Project;

const namesOf = (options: Omit<PlanOptions, 'java'>, of = project): string[] =>
  plan(of, { ...options, java: true })
    .tasks.map(({ task }) => task.name)
    .filter((name) => name !== 'negative controls')
    .sort();

describe('the plan', () => {
  it('of the first tier has the marked checks, their mutants and the harness of their directory', () => {
    expect(namesOf({ tier: 'first' })).toEqual([
      'Proof',
      'Tiny',
      'code mutants of Tiny',
      'locks nodes',
    ]);
  });

  it('of the rest has the other checks of the fast tier, and every harness', () => {
    const both = [...namesOf({ tier: 'first' }), ...namesOf({ tier: 'rest' })];
    expect(both.sort()).toEqual([...namesOf({ tier: 'fast' }), 'locks nodes'].sort());
  });

  it('of the long tier adds to the fast tier', () => {
    expect(namesOf({ tier: 'long' })).toEqual([...namesOf({ tier: 'fast' }), 'Huge'].sort());
  });

  it('includes the control of a mutant, even from another tier', () => {
    const mutants = [{ ...mutantOf('T1', 'code', tiny), control: usual }];
    expect(namesOf({ tier: 'first' }, { ...project, mutants })).toContain('Usual');
  });

  it('hurries the quickest protocol, if there are several', () => {
    const urgentNames = (titles = new Map<string, string>()) =>
      plan(project, { tier: 'fast', java: true, titles })
        .tasks.filter(({ isUrgent }) => isUrgent)
        .map(({ task }) => task.name);
    expect(urgentNames()).toEqual(['Queue', 'queues nodes']);
    expect(urgentNames(new Map([['queues', 'locks']]))).toEqual([]);
  });

  it('is a usage error if the tier has nothing that was asked for', () => {
    const unmarked = { ...project, models: [usual], mutants: [], proofs: [] };
    expect(() => namesOf({ tier: 'first' }, unmarked)).toThrow('--tier first selects no check');
    expect(() => namesOf({ tier: 'first', only: ['Usual'], isTierExplicit: true })).toThrow(
      '--only Usual matches only checks of the default tier',
    );
  });
});

describe('the runs of a harness', () => {
  const budgets = {
    first: { tours: 1, seeds: 1 },
    fast: { tours: 2, seeds: 2 },
    long: { tours: 9, seeds: 9 },
    follows: true,
  };
  const slotsOf = (tier: TierSelection, hasFirstTier = true) =>
    runSlots(
      { tier, hasFirstTier, models: [tiny, usual], mutants: [mutantOf('S1', 'spec', tiny)] },
      budgets,
      1,
    );

  it('are in the first tier if they are its first seeds, or the first tours of its models', () => {
    expect(slotsOf('first').filter(({ tier }) => tier === 'first')).toMatchObject([
      { kind: 'seeds', index: 0 },
      { kind: 'tours', model: tiny, index: 0 },
    ]);
    expect(slotsOf('rest', false)[0]).toMatchObject({ kind: 'seeds', tier: 'fast' });
  });

  it('have the same distinct seeds, whichever part is run', () => {
    const seeds = Array.from({ length: 7 }, (_, index) => 1_000_001 + index);
    expect(slotsOf('fast').map(({ seed }) => seed)).toEqual(seeds);
    expect([slotsOf('first'), slotsOf('rest')]).toEqual([slotsOf('fast'), slotsOf('fast')]);
  });
});

/** The report of a run in which each model takes all of its actions but those in `unreached`. */
function reportOf(
  tier: TierSelection,
  unreached: Readonly<Record<string, string>> = {},
  of = project,
  shard?: Shard,
  interrupted = false,
): VerifyRun {
  const { tasks, skipped, omitted } = plan(of, { tier, java: true, shard });
  const models = tasks
    .flatMap(({ task }) => (task.kind === 'model' ? task.model : []))
    .map((model) => ({
      ...emptyReport(model),
      actions: model.bound!.map((action) => {
        const edges = Number(unreached[model.name] !== action);
        return { action, edges, replayed: edges };
      }),
    }));
  const negativeControls = [{ check: 'history', what: 'a stale read', rejected: true }];
  return summarize({
    project: { ...of, root: '.' },
    titles: new Map(),
    results: models.map((model) => ({
      ...emptyResult,
      models: [model],
      findings: passingFindings(model.name),
      negativeControls,
    })),
    skipped,
    tier,
    omitted,
    environment: { node: '20', java: '17', tlc: '2.18' },
    complete: true,
    interrupted,
    seconds: 1,
  });
}

const unreachedIn = ({ gaps = [] }: ReturnType<typeof summarize>): string[] =>
  gaps.filter((each) => each.id === 'unchecked-action' && isOpen(each)).map(({ text }) => text);

describe('the report', () => {
  it('calls no action unreached if the run was interrupted', () => {
    const unreachedIf = (interrupted: boolean) =>
      unreachedIn(reportOf('first', { Tiny: tiny.bound![0]! }, project, undefined, interrupted));
    expect(unreachedIf(false)).toHaveLength(1);
    expect(unreachedIf(true)).toEqual([]);
  });

  it('warns once of a premise that holds in none of the models that check it', () => {
    const shared = { place: 'Lock.tla:9:3', models: 2, warning: 'in neither' };
    const partly = { place: 'Lock.tla:12:3', models: 2, warning: 'in one' };
    const models = [
      { ...emptyReport(tiny), falsePremises: [shared, partly] },
      { ...emptyReport(usual), falsePremises: [shared] },
    ];
    const sharedGaps = models.flatMap(({ name: subject, falsePremises }) =>
      falsePremises.map(({ place, warning }) => ({
        gap: gap('false-premise', warning, { subject }),
        key: place,
        premise: { place, warning: warningProblem(warning) },
        models: 2,
        names: [tiny.name, usual.name],
      })),
    );
    const report = summarize({
      project,
      titles: new Map(),
      results: [{ ...emptyResult, models, sharedGaps }],
      skipped: [],
      tier: 'fast',
      omitted: [],
      environment: { node: '20', java: '17', tlc: '2.18' },
      complete: true,
      interrupted: false,
      seconds: 1,
    });
    expect(verifyJson(report).models.map(({ warnings }) => warnings)).toEqual([
      ['in neither'],
      undefined,
    ]);
  });

  it('of the first tier counts what it left out, and ends with the command for it', () => {
    const report = reportOf('first');
    expect(report).toMatchObject({
      verdict: 'ok',
      tier: 'first',
      omitted: [
        { tier: 'fast', models: 2, mutants: 1, proofs: 0, harnesses: 2, directories: ['queues'] },
        { tier: 'long', command: 'bisim verify --tier long', models: 1, mutants: 1 },
      ],
    });
    const text = formatVerifyReport(report);
    expect(text).toMatch(
      /Not checked +left to make verify: 1 other protocol; in all 2 models, 1 mutant, …/,
    );
    expect(text).toMatch(/; make verify checks more.* \(exit 0\)\n$/);
  });

  it('describes the tiers as the config does, but claims only a tier that passed', () => {
    const report = {
      ...reportOf('first'),
      tierDescriptions: { first: 'safety', fast: 'liveness' },
    };
    expect(formatVerifyReport(report)).toMatch(
      /^First tier +safety$[^]*left to make verify: liveness\n.*--tier long: 1 model/m,
    );
    expect(formatVerifyReport({ ...report, verdict: 'interrupted' })).not.toContain('safety');
  });

  it('of the rest says that it left out the first tier', () => {
    expect(formatVerifyReport(reportOf('rest'))).toMatch(
      /; bisim verify --tier first checks more.* \(exit 0\)\n$/,
    );
  });

  it('has a gap if the first tier misses an action that only a larger model reaches', () => {
    expect(unreachedIn(reportOf('fast', { Tiny: 'Tick' }))).toEqual([]);
    expect(unreachedIn(reportOf('first', { Tiny: 'Tick' }))).toEqual([
      expect.stringContaining('Tick: never enabled in the first tier of Lock'),
    ]);
  });

  it('has a gap if the first tier reaches only the action of the same name in another spec', () => {
    const models = [...project.models, modelOf('Lease', 'first', 'Lease')];
    expect(unreachedIn(reportOf('first', { Lease: 'Tick' }, { ...project, models }))).toHaveLength(
      1,
    );
  });

  it('of the rest has a gap only for an action that is not left to the first tier', () => {
    expect(unreachedIn(reportOf('rest', { Usual: 'Tick' }))).toEqual([]);
    expect(unreachedIn(reportOf('rest', { Queue: 'Tick' }))).toHaveLength(1);
  });
});

it('skips combinations with --checker tlc, because the engine searches them', () => {
  const { tasks, skipped } = plan(project, { tier: 'fast', java: true, checker: 'tlc' });
  expect(tasks.map(({ task }) => task.name)).not.toContain('Generated');
  expect(skipped).toContainEqual({
    what: 'Generated',
    room: 'locks',
    reason: '--checker tlc: TLC cannot check generated models',
  });
});

describe('shards', () => {
  const namesIn = (shard?: Shard): string[] =>
    plan(project, { tier: 'long', java: true, shard })
      .tasks.map(({ task }) => task.name)
      .filter((name) => name !== 'negative controls');

  it.each([2, 3])('run each task of the tier in exactly one of %i', (count) => {
    const parts = Array.from({ length: count }, (_, index) => namesIn({ index, count }));
    expect(parts.flat().sort()).toEqual(namesIn().sort());
    expect(parts.every((part) => part.length > 0)).toBe(true);
  });

  it('find an action that no model of a directory reaches', () => {
    const unreached = [0, 1, 2].flatMap((index) =>
      unreachedIn(reportOf('fast', { Queue: 'Tick' }, project, { index, count: 3 })),
    );
    expect(unreached).toHaveLength(1);
  });

  it('divide the unreplayed models of a directory only if a shard would be empty', () => {
    const models = [tiny, usual, queue].map((each) => ({
      ...each,
      row: { ...each.row, replay: false },
    }));
    const others = {
      mutants: [],
      proofs: [],
      combinations: [],
      harnesses: [],
      races: [],
      clusters: [],
    };
    const firstOf = (count: number): string[] =>
      namesOf({ tier: 'fast', shard: { index: 0, count } }, { ...project, ...others, models });
    expect([firstOf(2), firstOf(3)]).toEqual([['Tiny', 'Usual'], ['Tiny']]);
  });

  it('cannot outnumber the checks', () => {
    expect(() => namesIn({ index: 0, count: 99 })).toThrow('cannot be divided into 99 shards');
  });
});

it('says of each model that it skips to which spec directory it belongs', () => {
  const { skipped } = plan(project, { tier: 'fast', java: true });
  expect(skipped.filter(({ kind }) => kind !== undefined)).toMatchObject([
    { what: 'Huge', room: 'locks', kind: 'model', cause: 'tier' },
  ]);
});
