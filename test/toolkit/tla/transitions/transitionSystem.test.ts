// Tests that the two implementations of a transition system are interchangeable within the bounds
// of a model. One reads a state graph that TLC stored, and the other evaluates the spec with
// Bisim's own evaluator (the engine).
import { writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { modelGraph } from '../../../../conformance/checks/modelCheck/modelGraph.ts';
import { exactly } from '../../../../conformance/tla/engine/filters.ts';
import { explore } from '../../../../conformance/tla/engine/explore.ts';
import { textOf } from '../../../../conformance/tla/engine/tlaValues.ts';
import { setOf, tuple } from '../../../../conformance/tla/engine/value/value.ts';
import { cacheFolder } from '../../../../conformance/base/cache/cacheFolder.ts';
import { parseCfg } from '../../../../conformance/tla/spec/cfg.ts';
import {
  EngineSystem,
  recordableTable,
} from '../../../../conformance/tla/transitions/engineSystem.ts';
import { GraphSystem } from '../../../../conformance/tla/transitions/graphSystem.ts';
import { loadPicks } from '../../../../conformance/tla/transitions/picks.ts';
import type {
  Call,
  State,
  TransitionSystem,
} from '../../../../conformance/tla/transitions/transitionSystem.ts';
import { loadModel } from '../../../../conformance/checks/validate/loadModel.ts';
import { matchTrace, runSync } from '../../../../conformance/checks/validate/matchTrace.ts';
import { createSpecFolder } from '../spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';

const { writeModule } = createSpecFolder();
const body = String.raw`EXTENDS Naturals
VARIABLE held
Init == held \in {{}, {1}}
Take(n) == n \notin held /\ held' = held \cup {n}
Drop == (held = {1, 2} /\ held' = {}) \/ (3 \in held /\ held' = {3})
Look == UNCHANGED held
Next == (\E n \in 1..3 : Take(n)) \/ Drop \/ Look`;
const cfgText = 'INIT Init\nNEXT Next\n';

const call = (action: string, n?: number): Call => ({
  action,
  args: new Map(n === undefined ? [] : [['n', exactly(n)]]),
});
const sortedStateTexts = (states: readonly State[]): string[] =>
  [...new Set(states.map(([held]) => textOf(held!)))].sort();

describe.skipIf(!hasJava)('a transition system', () => {
  let graph: GraphSystem;
  let engine: EngineSystem;
  let stateHoldingOne: State;

  beforeAll(async () => {
    const module = await writeModule('Held', body);
    const cfg = module.replace(/tla$/, 'cfg');
    await writeFile(cfg, cfgText);
    const files = { module, cfg, name: 'Held', libraryPaths: [], root: dirname(module) };
    const { signal } = new AbortController();
    const limits = { signal, seed: 1, timeoutMs: 120_000, memoryMb: 512 };
    const checked = await modelGraph(files, { ...limits, cache: cacheFolder('results') });
    graph = new GraphSystem(checked.graph, checked.facts.parameterNames);
    const { actions } = await loadModel(files);
    engine = await EngineSystem.load({ module, cfgText }, recordableTable(actions));
    stateHoldingOne = [graph.valueOf(new Set([1]))];
  }, 180_000);

  it('has the same states and steps, whether stored or evaluated', () => {
    const describeState = (system: TransitionSystem, state: State): string[][] => [
      ...[
        undefined,
        call('Take'),
        call('Take', 2),
        call('Take', 9),
        call('Drop'),
        call('None'),
      ].map((each) => sortedStateTexts(system.successors(state, each))),
      system
        .transitions(state)
        .map(({ action, args, state: next }) =>
          [action, ...[...args.values()].map(textOf), ...sortedStateTexts([next])].join(),
        )
        .sort(),
    ];
    expect(sortedStateTexts(engine.initial())).toEqual(['{1}', '{}']);
    expect(sortedStateTexts(graph.initial())).toEqual(sortedStateTexts(engine.initial()));
    expect(
      [graph, engine].map((system) => sortedStateTexts(system.initial(stateHoldingOne))),
    ).toEqual([['{1}'], ['{1}']]);
    expect(graph.graph.nodeCount).toBe(8);
    for (let node = 0; node < graph.graph.nodeCount; node++) {
      const state = graph.stateOf(node);
      expect(describeState(engine, state)).toEqual(describeState(graph, state));
    }
  });

  it('explains a disabled call by every guard that could enable it', () => {
    const guards = (each: Call) =>
      engine.explain([stateHoldingOne], each)?.conjuncts.map(({ text }) => text);
    expect(guards(call('Take', 1))).toEqual([String.raw`n \notin held`]);
    expect(guards(call('Drop'))).toEqual(['held = {1, 2}', String.raw`3 \in held`]);
    expect(engine.explain([stateHoldingOne], call('Take', 9))?.argument?.param).toBe('n');
  });

  it('identifies actions that cannot change the state', () => {
    const actions = ['Take', 'Drop', 'Look'];
    expect(actions.filter((action) => engine.isReadOnly(call(action)))).toEqual(['Look']);
  });

  it('reports an evaluation error with the same message from every entry point', async () => {
    const failingModuleBody = String.raw`EXTENDS Sequences
VARIABLE queue
Init == queue = <<>>
Pop == \E n \in {1} : queue' = <<n, Head(queue)>>
Next == Pop`;
    const module = await writeModule('Failing', failingModuleBody);
    const cfg = module.replace(/tla$/, 'cfg');
    await writeFile(cfg, cfgText);
    const { actions } = await loadModel({ module, cfg, libraryPaths: [] });
    const system = await EngineSystem.load({ module, cfgText }, recordableTable(actions));
    const picks = await loadPicks({ module, cfg: parseCfg(cfgText) }, []);
    const empty = [tuple([])];
    for (const step of [
      () => system.successors(empty),
      () => system.successors(empty, call('Pop')),
      () => system.evaluate((program) => program.step(empty, () => undefined)),
      () => picks!.successors('Pop', [1], empty),
      () => explore(system.program, { checkDeadlock: false }),
    ])
      expect(step).toThrow(/^Failing\.tla:5:37: Head of the empty sequence$/);
  }, 60_000);

  it('lists the candidates of picks past effects, and evaluates guards only if a set needs them', async () => {
    const module = await writeModule(
      'Picking',
      String.raw`EXTENDS Sequences
VARIABLES queue, last
Init == queue = <<>> /\ last = 0
Pop == /\ queue # <<>> /\ queue' = Tail(queue)
       /\ \E n \in Head(queue) : n # 2 /\ last' = n
Next == Pop`,
    );
    const picks = (await loadPicks({ module, cfg: parseCfg(cfgText) }, []))!;
    const state = [tuple([setOf([1, 2])]), 0];
    expect(picks.candidates('Pop', [], [tuple([]), 0])).toEqual([]);
    expect(new Set(picks.candidates('Pop', [], state).flat())).toEqual(new Set([1, 2]));
    expect([1, 2].map((n) => picks.successors('Pop', [n], state).length)).toEqual([1, 0]);
  }, 60_000);

  it('gives a trace the same verdict in both systems, and unknown at the step limit', () => {
    for (const system of [graph, engine]) {
      const match = (calls: readonly Call[], stepsMax = 100) => {
        const events = calls.map((each) => ({ steps: [{ call: each }], changes: [] }));
        const { verdict, matched } = runSync(
          matchTrace(system, events, { starts: system.initial(), stepsMax }),
        );
        return [verdict, matched];
      };
      const fillAndDrop = [call('Take', 2), call('Take', 1), call('Drop')];
      expect(match(fillAndDrop)).toEqual(['accepted', 3]);
      expect(match([...fillAndDrop, call('Drop')])).toEqual(['rejected', 3]);
      expect(match(fillAndDrop, 0)[0]).toBe('unknown');
    }
  });
});
