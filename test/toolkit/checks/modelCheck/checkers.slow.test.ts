/** Tests the option `checker`: what the engine and TLC each do, alone and together. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { reportedCheck, type ReportedCheck } from '../../reportedCheck.ts';
import type { ModelCheckOptions } from '../../../../conformance/checks/modelCheck/checkTypes.ts';
import { exploreFiles } from '../../../../conformance/checks/modelCheck/modelGraph.ts';
import { stateText } from '../../../../conformance/tla/graph/graph.ts';
import { sameGraph } from '../../../../conformance/tla/graph/sameGraph.ts';
import { Cache } from '../../../../conformance/base/cache/cache.ts';
import type { PreparedModel } from '../../../../conformance/tla/spec/graphOf.ts';
import { emptyOutput, type TlcResult } from '../../../../conformance/tla/tlc/result.ts';
import { createSpecFolder } from '../../tla/spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';

const { folder, writeModule } = createSpecFolder();
const files = { module: join(folder, 'Grid.tla'), cfg: join(folder, 'Grid.cfg'), libraryPaths: [] };

const gridSpec = String.raw`EXTENDS Naturals
CONSTANT N
VARIABLES at, seen
Sites == {"west", "east"}
Init == at = [s \in Sites |-> 0] /\ seen = {}
Go(s) == at[s] < N /\ at' = [at EXCEPT ![s] = @ + 1] /\ UNCHANGED seen
Look(s, n) == n = 1 /\ seen' = {s} /\ UNCHANGED at
Never == at.west > N /\ UNCHANGED <<at, seen>>
Next == Never \/ \E s \in Sites : Go(s) \/ \E n \in {at[s]} : Look(s, n)
Spec == Init /\ [][Next]_<<at, seen>>
Near == \A s \in Sites : at[s] < 2
Blind == seen = {}
Nowhere == at.west > N
Still == [][at' = at]_at
Arrives == <>(at.west = N)
Stays == <>(at.west = 0)
Undefined == 1 \div (1 - at.east) > 0`;

function check(
  cfg: string,
  options: Partial<ModelCheckOptions> = {},
  size = 3,
): Promise<ReportedCheck> {
  const deadlock = cfg.includes('CHECK_DEADLOCK') ? '' : 'CHECK_DEADLOCK FALSE';
  writeFileSync(files.cfg, `SPECIFICATION Spec CONSTANT N = ${size} ${deadlock}\n${cfg}\n`);
  const limits = { timeoutMs: 120_000, memoryMb: 256 };
  return reportedCheck(files, { ...limits, tlcDefaults: { tiny: true }, ...options });
}

const graphOptions = { output: 'graph', forReplay: true, coverage: false } as const;
const timeOut = (): Promise<TlcResult> =>
  Promise.resolve({
    ...emptyOutput('unknown'),
    kind: 'timeout',
    version: '',
    jar: '',
    seconds: 0,
    exitCode: undefined,
    command: [],
    traceFiles: [],
  });

const actionsOf = ({ search }: ReportedCheck) => search.coverage.filter(({ initial }) => !initial);

function numberedGraph(result: ReportedCheck) {
  const graph = result.graph()!;
  const { labels, initial, edgeOffset, edgeTarget, edgeLabel, nodeCount } = graph;
  const states = Array.from({ length: nodeCount }, (_, node) => stateText(graph, node));
  const { boundedLeaves, constants, parameterNames, distinct, generated } = result;
  const facts = { boundedLeaves, constants, parameterNames, distinct, generated };
  return { states, labels, initial, edgeOffset, edgeTarget, edgeLabel, ...facts };
}

beforeAll(() => writeModule('Grid', gridSpec));

describe.skipIf(!hasJava)('both checkers', { timeout: 180_000 }, () => {
  it(
    'report the action counts that TLC would, without having it count',
    { tags: 'full' },
    async () => {
      const [both, search] = [await check(''), await check('', { checker: 'tlc' })];
      expect(both.secondOpinion).toMatchObject({ status: 'agreed', compared: 'counts' });
      expect(both.search.tlcProcess!.command).not.toContain('-coverage');
      // A state counts as new for the action that reaches it first, and TLC counts the handler Look in
      // a second search, which has another order.
      const countsOf = (result: ReportedCheck) => ({
        rows: actionsOf(result).map(({ distinct: _distinct, ...row }) => row),
        distinct: actionsOf(result).reduce((sum, { distinct }) => sum + distinct, 0),
      });
      expect(countsOf(both)).toEqual(countsOf(search));
      expect(search.secondOpinion?.status).toBe('off');
    },
  );

  it.each(['INVARIANT Near', 'PROPERTY Still', 'CHECK_DEADLOCK TRUE'])(
    'announce a violation of %s, and report the counterexample of TLC’s own search',
    { tags: 'full' },
    async (cfg) => {
      const announced: unknown[] = [];
      const both = await check(cfg, {
        onEngineResult: ({ search }) => announced.push(search.kind),
      });
      const { verdict, kind, property, trace, search } = await check(cfg, { checker: 'tlc' });
      expect(both).toMatchObject({ verdict, kind, property, trace, foundBy: 'engine' });
      expect([both.search.message, announced]).toEqual([search.message, [kind]]);
      expect(both.search.tlcProcess!.command.at(-1)).toBe('BisimQuery.tla');
    },
  );

  it('leave the counts and the graph to TLC if the engine does not finish', async () => {
    const counted = await check('', { engineTimeoutMs: -1 });
    expect([counted.verdict, counted.secondOpinion?.status]).toEqual(['ok', 'partial']);
    expect(actionsOf(counted).map(({ action }) => action)).toContain('Never');
    const dumped = await check('', { ...graphOptions, engineTimeoutMs: -1 });
    expect(dumped.graph()?.nodeCount).toBe(counted.distinct);
  });

  it(
    'compare a large graph by its counts, unless the whole graph is requested',
    { tags: 'full' },
    async () => {
      const counted = await check('', graphOptions, 60);
      expect(counted.secondOpinion).toMatchObject({ status: 'agreed', compared: 'counts' });
      expect(counted.search.tlcProcess!.command).not.toContain('-dump');
      const whole = await check('', { ...graphOptions, comparesGraphs: true }, 60);
      expect(whole.secondOpinion).toMatchObject({ status: 'agreed', compared: 'graph' });
      expect(counted.graph()!.edgeTarget.join()).toBe(whole.graph()!.edgeTarget.join());
    },
  );

  it('tell a replay if its graph was compared by counts only', { tags: 'full' }, async () => {
    const warningsAt = async (size: number) => {
      writeFileSync(files.cfg, `SPECIFICATION Spec CONSTANT N = ${size} CHECK_DEADLOCK FALSE`);
      const { facts } = await exploreFiles(
        { ...files, name: 'Grid', root: folder },
        { timeoutMs: 120_000, memoryMb: 256, seed: 1, cache: join(folder, 'replay'), signal },
      );
      return facts?.problems?.map(({ summary }) => summary).join() ?? '';
    };
    const { signal } = new AbortController();
    expect(await warningsAt(60)).toContain('but not each step');
    expect(await warningsAt(3)).not.toContain('but not each step');
  });

  it.each([
    ['the engine', false, 'Next and its listed actions take different steps'],
    ['TLC', true, 'only TLC finds Look("west") in Next'],
  ])(
    'disagree if %s finds a step that the actions lack',
    async (finder, needsConfirmation, text) => {
      class CacheWithoutLook extends Cache {
        override async getJson(key: string): Promise<unknown> {
          const entry = (await super.getJson(key)) as Partial<PreparedModel> | undefined;
          if (entry?.arguments === undefined) return entry;
          const instances = entry.arguments.instances.filter(({ action }) => action !== 'Look');
          return { ...entry, arguments: { ...entry.arguments, instances, needsConfirmation } };
        }
      }
      const cache = new CacheWithoutLook({ folder: join(folder, 'incomplete', finder) });
      // The first check fills the cache, from which both checkers then get the incomplete actions.
      expect((await check('', { ...graphOptions, cache, checker: 'engine' })).verdict).toBe('ok');
      const result = await check('', { ...graphOptions, cache });
      expect([result.verdict, result.kind]).toEqual(['unknown', 'disagreement']);
      expect(result.search.message).toContain(text);
    },
  );

  it('report the engine’s violation if TLC reaches no verdict', async () => {
    const timeout = { verdict: 'unknown', kind: 'timeout' } as const;
    const result = await check('INVARIANT Near', { run: timeOut });
    expect(result).toMatchObject(timeout);
    expect(result.warnings.join()).toContain('the engine finds Near violated');
  });

  it('say what the engine had established if TLC is interrupted or runs out of time', async () => {
    const controller = new AbortController();
    const interrupt = { signal: controller.signal, onEngineResult: () => controller.abort() };
    const { distinct } = await check('', { checker: 'engine' });
    const established = { verdict: 'unknown', secondOpinion: { status: 'unconfirmed', distinct } };
    expect(await check('', interrupt)).toMatchObject({ ...established, kind: 'interrupted' });
    const late = await check('', { run: timeOut });
    expect(late).toMatchObject({ ...established, kind: 'timeout' });
    expect(late.findings.claims.map(({ evidence }) => evidence)).toEqual([0]);
  });

  it('announce the verdict on liveness, and no pass without states', { tags: 'full' }, async () => {
    const announced: unknown[] = [];
    const options: Partial<ModelCheckOptions> = {
      onEngineResult: ({ search, notes }) => announced.push([search.kind, search.property, notes]),
    };
    const result = await check('PROPERTIES Stays Arrives', options);
    expect(result).toMatchObject({ kind: 'liveness', property: 'Arrives', decidedBy: 'tlc' });
    expect((await check('CONSTRAINT Nowhere', options)).verdict).not.toBe('ok');
    expect(announced).toEqual([['liveness', 'Arrives', []]]);
  });

  it('do not reuse the cached result of one checker', { tags: 'full' }, async () => {
    const cache = new Cache({ folder: join(folder, 'cache') });
    const cached: boolean[] = [];
    for (const checker of ['engine', 'engine', 'both', 'both'] as const)
      cached.push((await check('', { cache, checker })).cached);
    expect(cached).toEqual([false, true, false, true]);
  });
});

describe.skipIf(!hasJava)('the engine alone', { timeout: 180_000 }, () => {
  const checker = 'engine';

  it.each([
    ['', 'ok', null],
    ['PROPERTY Stays', 'ok', null],
    ['PROPERTY Arrives', 'violation', 'liveness'],
    ['INVARIANT Near', 'violation', 'invariant'],
    ['PROPERTY Still', 'violation', 'action-property'],
    ['CHECK_DEADLOCK TRUE', 'violation', 'deadlock'],
    ['POSTCONDITION Near', 'error', 'config'],
    ['INVARIANT Undefined', 'error', 'evaluation'],
  ])(
    'gives %j the verdict %s, counts actions and says that it was alone',
    async (cfg, ...expected) => {
      const result = await check(cfg, { checker });
      expect([result.verdict, result.kind]).toEqual(expected);
      expect([result.decidedBy, result.search.tlcProcess]).toEqual(['engine', undefined]);
      expect(result.warnings.join()).toContain('checked by the engine alone');
      const steps = actionsOf(result).reduce((sum, { generated }) => sum + generated, 0);
      expect(steps).toBe(result.generated - result.search.initial);
    },
  );

  it('names steps with their constant arguments, as TLC does', async () => {
    const { trace, parameterNames } = await check('INVARIANT Blind', { checker });
    expect(trace.map(({ action, args }) => [action, args?.length])).toEqual([
      ['Init', undefined],
      ['Go', 1],
      ['Look', 1],
    ]);
    expect(parameterNames['Look']).toEqual(['s']);
  });

  it.each([
    '',
    'CONSTRAINT Near',
    'ACTION_CONSTRAINT Near',
    'CONSTRAINT Near ACTION_CONSTRAINT Blind',
  ])(
    'builds the graph that TLC dumps, with the same numbering, for %j',
    { tags: 'full' },
    async (cfg) => {
      const ours = await check(cfg, { ...graphOptions, checker });
      const theirs = await check(cfg, { ...graphOptions, checker: 'tlc' });
      expect(numberedGraph(ours)).toEqual(numberedGraph(theirs));
      const graph = theirs.graph()!;
      expect(sameGraph(ours.graph()!, graph)).toBe(true);
      const relabelled = { ...graph, edgeLabel: graph.edgeLabel.toReversed() };
      expect(sameGraph(ours.graph()!, relabelled)).toBe(false);
    },
  );

  it.each([
    [{ timeoutMs: 300 }, 'timeout'],
    [{ memoryMb: 8 }, 'memory'],
  ])('is inconclusive at the limit %j, with the counts reached', async (limit, kind) => {
    const result = await check('', { checker, ...limit }, 1_000_000);
    expect([result.verdict, result.kind]).toEqual(['unknown', kind]);
    expect(result.distinct).toBeGreaterThan(0);
    expect(/--checker tlc.*--distributed/.test(result.search.next ?? '')).toBe(kind === 'memory');
  });

  const simulation = (seed = 1) =>
    ({ checker, mode: { simulate: { num: 20, depth: 9, seed } } }) as const;

  it.each([
    ['', 'ok', null],
    ['INVARIANT Near', 'violation', 'invariant'],
    ['PROPERTY Still', 'violation', 'action-property'],
    ['CHECK_DEADLOCK TRUE', 'violation', 'deadlock'],
    ['CONSTRAINT Nowhere', 'violation', 'empty'],
    ['INVARIANT Undefined', 'error', 'evaluation'],
    ['PROPERTY Stays', 'unknown', 'unsupported'],
    ['POSTCONDITION Near', 'unknown', 'unsupported'],
  ])('gives a simulation of %j the verdict %s', async (cfg, verdict, kind) => {
    const result = await check(cfg, simulation());
    expect(result).toMatchObject({ verdict, kind, decidedBy: 'engine' });
    expect(result.search.tlcProcess).toBeUndefined();
    expect(new Set(result.findings.claims.map(({ scope }) => scope))).toEqual(new Set(['sampled']));
  });

  it('simulates the same behaviours for the same seed', async () => {
    const statesFor = async (seed: number) => {
      const { traces } = await check('', { ...simulation(seed), output: 'traces' });
      return traces.map((trace) => stateText(trace, trace.length - 1));
    };
    const first = await statesFor(1);
    expect(first).toHaveLength(20);
    expect(await statesFor(1)).toEqual(first);
    expect(await statesFor(2)).not.toEqual(first);
  });

  it('stops when it is interrupted', { tags: 'full' }, async () => {
    const controller = new AbortController();
    const options = { signal: controller.signal, onProgress: () => controller.abort() };
    const result = await check('', { checker, ...options, memoryMb: 2_048 }, 1_000_000);
    expect([result.verdict, result.kind]).toEqual(['unknown', 'interrupted']);
  });

  it.each([
    { continueAfter: true },
    { coverage: true },
    { allowOverrides: true },
    { mode: { dfid: 3 } },
    { mode: simulation().mode, forReplay: true },
  ])('refuses %j, which needs TLC', (options) =>
    expect(check('', { checker, ...options })).rejects.toThrow('needs TLC'),
  );
});
