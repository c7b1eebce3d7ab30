// Tests how a spec's next-state relation is split into named actions, and how TLC's state graph is
// labelled with them. Names such as FlatNext are relations of different shapes in Shapes.tla. The
// option `bound` lists the actions that a binding implements.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { edgeSource, stateOf, type StateGraph } from '../../../../conformance/tla/graph/graph.ts';
import { Cache } from '../../../../conformance/base/cache/cache.ts';
import {
  evaluateArgumentsWithTlc,
  evaluateArgumentsWithoutTlc,
} from '../../../../conformance/tla/spec/arguments.ts';
import { parseCfg } from '../../../../conformance/tla/spec/cfg.ts';
import { readSpecBehaviour } from '../../../../conformance/tla/spec/declarations.ts';
import { prepareModel, simulate } from '../../../../conformance/tla/spec/graphOf.ts';
import { modelValue } from '../../../../conformance/tla/value/value.ts';
import { hasJava, specs } from '../../tlcPresent.ts';
import { createSpecFolder } from './specFolder.ts';
import { stateGraph } from './tlcGraph.ts';

// `tiny` tunes the JVM for short runs.
const limits = { timeoutMs: 60_000, memoryMb: 256, tiny: true };
const shapesModule = join(specs, 'Shapes.tla');
const votingModule = join(specs, 'MCVoting.tla');
const votingCfg = join(specs, 'MCVoting.cfg');
const constants = 'CONSTANTS\n  Sites = {s1, s2}\n  None = None\n';
const cfgWithNext = (name: string, rest = ''): string =>
  `INIT Init\nNEXT ${name}\n${constants}${rest}`;

const example = (file: string): string => join(specs, '../examples', file);

const { folder, writeModule } = createSpecFolder();

/** Formats each edge as its action, its arguments and the new value of `held`. */
function edgeTexts(graph: StateGraph): string[] {
  const texts: string[] = [];
  for (let edge = 0; edge < graph.edgeCount; edge++) {
    const { action, args } = graph.labels[graph.edgeLabel[edge]!]!;
    const { held } = stateOf(graph, graph.edgeTarget[edge]!);
    texts.push(`${action}(${args.map(String).join(',')}) -> ${String(held)}`);
  }
  return [...new Set(texts)].sort();
}

describe.skipIf(!hasJava)('stateGraph', () => {
  it('labels every edge with its action and arguments', { tags: 'full' }, async () => {
    const { graph, tlc, ...facts } = await stateGraph({
      ...limits,
      module: votingModule,
      cfg: votingCfg,
    });
    expect(tlc).toMatchObject({ verdict: 'ok', distinct: 24 });
    expect(graph?.nodeCount).toBe(24);
    expect(facts).toMatchObject({
      variables: ['promised', 'msgs', 'chosen'],
      parameterNames: { Ask: ['b'], Answer: ['s', 'b'], Choose: [] },
      constants: { Servers: '{s1, s2}', Ballots: '{1, 2}', None: 'None' },
      boundedLeaves: true,
    });
    const labels = graph!.labels.map(({ action, args }) => [action, ...args]);
    expect(labels).toContainEqual(['Answer', modelValue('s2'), 1]);
    for (let edge = 0; edge < graph!.edgeCount; edge++) {
      const { action, args } = graph!.labels[graph!.edgeLabel[edge]!]!;
      if (action !== 'Answer') continue;
      const { promised } = stateOf(graph!, graph!.edgeTarget[edge]!);
      expect((promised as ReadonlyMap<unknown, unknown>).get(args[0])).toBe(args[1]);
      expect(edgeSource(graph!, edge)).not.toBe(graph!.edgeTarget[edge]);
    }
  });

  it('decomposes nested and dependent quantifiers', { tags: 'full' }, async () => {
    const { graph } = await stateGraph({
      ...limits,
      module: shapesModule,
      cfg: cfgWithNext('NestedNext'),
    });
    expect(edgeTexts(graph!)).toEqual([
      'Drop() -> None',
      'Move(s1,s2) -> s2',
      'Move(s2,s1) -> s1',
      'Take(s1) -> s1',
      'Take(s2) -> s2',
    ]);
  });

  it.each([
    [
      'ProcessNext',
      [
        'Drop() -> None',
        'Move(s1,s2) -> s2',
        'Move(s2,s1) -> s1',
        'Take(s1) -> s1',
        'Take(s2) -> s2',
      ],
    ],
    [
      'ClashNext',
      ['Drop() -> None', 'Hold(s1) -> s1', 'Hold(s1) -> s2', 'Hold(s2) -> s1', 'Hold(s2) -> s2'],
    ],
    ['StateNext', ['Drop() -> None', 'Take() -> s1', 'Take() -> s2']],
    ['OneGivenNext', ['Move(s1) -> s1', 'Move(s2) -> s2', 'Take(s1) -> s1', 'Take(s2) -> s2']],
    ['InlineNext', ['Drop() -> None', 'InlineNext() -> 1']],
    ['WholeNext', ['WholeNext() -> 1', 'WholeNext() -> None']],
    ['BesideNext', ['Lend(s1) -> s1', 'Lend(s2) -> s2', 'Return() -> None']],
  ])('names the steps of %s', { tags: 'full' }, async (name, expected) => {
    const { graph } = await stateGraph({ ...limits, module: shapesModule, cfg: cfgWithNext(name) });
    expect(edgeTexts(graph!)).toEqual(expected);
  });

  it(
    'runs an overriding action under the name of the action that it replaces',
    { tags: 'full' },
    async () => {
      const cfg = cfgWithNext('FlatNext', 'CONSTANT Drop <- Empty\n');
      const { graph } = await stateGraph({ ...limits, module: shapesModule, cfg });
      expect(edgeTexts(graph!)).toEqual(['Drop() -> gone', 'Take(s1) -> s1', 'Take(s2) -> s2']);
    },
  );

  it(
    'checks liveness under the fairness conditions of the specification',
    { tags: 'full' },
    async () => {
      const cfg = (spec: string): string =>
        `SPECIFICATION ${spec}\n${constants}PROPERTY Released\n`;
      const unfair = await stateGraph({ ...limits, module: shapesModule, cfg: cfg('FlatSpec') });
      expect(unfair.tlc).toMatchObject({ verdict: 'violation', kind: 'liveness' });
      expect(unfair.graph).toBeUndefined();
      const names = (unfair.tlc.trace ?? []).map(({ action }) => action);
      expect(names).toContain('Take');
    },
  );

  it(
    'returns a violation with actions and arguments in its trace, and no graph',
    { tags: 'full' },
    async () => {
      const body =
        "EXTENDS Naturals\nCONSTANT N\nVARIABLE x\nInit == x = 0\nAdd(n) == x + n <= 5 /\\ x' = x + n\nNext == \\E n \\in 1 .. N : Add(n)\nInv == x < 4";
      const module = await writeModule('Adds', body);
      const cfg = 'INIT Init\nNEXT Next\nCONSTANT N = 2\nINVARIANT Inv\n';
      const { graph, tlc } = await stateGraph({ ...limits, module, cfg });
      expect(graph).toBeUndefined();
      expect(tlc).toMatchObject({ verdict: 'violation', kind: 'invariant', property: 'Inv' });
      const last = tlc.trace?.at(-1);
      expect(last).toMatchObject({ action: 'Add', args: [expect.stringMatching(/^[12]$/)] });
      expect(last?.location?.file).toBe('Adds.tla');
    },
  );

  it('returns a violation and no graph if an ASSUME is false', { tags: 'full' }, async () => {
    const module = await writeModule(
      'Assumes',
      'EXTENDS Naturals\nVARIABLE x\nASSUME 1 > 2\nInit == x = 0\nStep == UNCHANGED x\nNext == Step',
    );
    const { graph, tlc } = await stateGraph({ ...limits, module, cfg: 'INIT Init\nNEXT Next\n' });
    expect(graph).toBeUndefined();
    expect(tlc).toMatchObject({
      verdict: 'violation',
      kind: 'assume',
      location: { file: 'Assumes.tla', line: 4 },
    });
  });

  it.each([
    ['Progresses', "x < 2 /\\ x' = x + 1", 'ok'],
    ['Stutters', "x < 2 /\\ x' \\in {x, x + 1}", 'ok'],
    ['Stops', "x' = 1", 'violation'],
    ['Cycles', "x < 2 /\\ x' \\in {1 - x, 2}", 'violation'],
  ])(
    'keeps the meaning of weak fairness of Next: %s',
    { tags: 'full' },
    async (name, step, verdict) => {
      const module = await writeModule(
        name,
        String.raw`EXTENDS Naturals
VARIABLE x
Next == ${step}
Spec == x = 0 /\ [][Next]_x /\ WF_x(Next)
Arrives == <>(x = 2)`,
      );
      const cfg = 'SPECIFICATION Spec\nPROPERTY Arrives\nCHECK_DEADLOCK FALSE\n';
      expect((await stateGraph({ ...limits, module, cfg })).tlc.verdict).toBe(verdict);
    },
  );

  it('rejects a model that has no actions', async () => {
    const run = stateGraph({ ...limits, module: shapesModule, cfg: cfgWithNext('EmptyNext') });
    await expect(run).rejects.toMatchObject({ code: 'no-actions' });
  });

  it.each([
    [votingModule, votingCfg],
    [example('lock/Lock.tla'), example('lock/Lock.cfg')],
    [example('twoPhase/TwoPhase.tla'), example('twoPhase/TwoPhase.cfg')],
  ])(
    'derives the same arguments from the cfg as TLC reports: %s',
    { tags: 'full' },
    async (module, file) => {
      const cfg = parseCfg(readFileSync(file, 'utf8'));
      const spec = await readSpecBehaviour({ module, cfg });
      const { evaluatedArguments: run } = await evaluateArgumentsWithTlc(spec, { module, cfg });
      const derivedArguments = evaluateArgumentsWithoutTlc(spec, cfg, 100);
      expect({ ...derivedArguments, warnings: [] }).toEqual(run);
      expect(derivedArguments!.instances.length).toBeGreaterThan(3);
    },
  );

  it('returns the same prepared model from the cache', async () => {
    const cache = new Cache({ folder: join(folder, 'cache') });
    const options = { module: shapesModule, cfg: cfgWithNext('FlatNext'), cache };
    const first = await prepareModel(options, 'replay');
    const second = await prepareModel(options, 'replay');
    expect(second.model).toEqual(first.model);
    expect(second.model?.arguments.instances).toHaveLength(3);
  });
});

describe.skipIf(!hasJava)('simulate', () => {
  it('returns behaviours whose steps have actions and arguments', { tags: 'full' }, async () => {
    const result = await simulate({
      ...limits,
      module: votingModule,
      cfg: votingCfg,
      num: 3,
      depth: 6,
      seed: 7,
    });
    expect(result.tlc.verdict).toBe('ok');
    expect(result.traces).toHaveLength(3);
    for (const trace of result.traces) {
      expect(trace.variables).toEqual(['promised', 'msgs', 'chosen']);
      expect(trace.labels).toHaveLength(trace.length - 1);
      for (const label of trace.labels)
        expect(['Ask', 'Answer', 'Choose']).toContain(label?.action);
    }
  });
});

describe.skipIf(!hasJava)('readSpecBehaviour', () => {
  const read = (cfg: string): ReturnType<typeof readSpecBehaviour> =>
    readSpecBehaviour({ module: shapesModule, cfg: parseCfg(cfg) });

  it.each([
    ['FlatNext', ['Take', 'Drop']],
    ['TupleNext', ['Drop', 'Take', 'Move']],
    ['FixedNext', ['Drop', 'Take', 'Note', 'Note']],
    ['GroupNext', ['Take', 'Drop']],
    ['ValueNext', ['Record']],
    ['ProcessNext', ['Drop', 'Take', 'Move']],
    ['ClashNext', ['Drop', 'Hold']],
    ['StateNext', ['Drop', 'Take']],
    ['InlineNext', ['Drop', 'InlineNext']],
    ['WholeNext', ['WholeNext']],
    ['BesideNext', ['Lend', 'Return']],
  ])('finds the actions of %s', async (name, actions) => {
    const { disjuncts } = await read(cfgWithNext(name));
    expect(disjuncts.map(({ action }) => action)).toEqual(actions);
  });

  it('names parameters and their sets', async () => {
    const { actions } = await read(cfgWithNext('TupleNext'));
    expect(actions[2]).toMatchObject({
      name: 'Move',
      params: ['from', 'to'],
      domains: ['Pairs', 'Pairs'],
    });
  });

  it('does not split an operator that a binding names, unless the binding also names its parts', async () => {
    const actionSignatures = async (...bound: string[]): Promise<string[]> => {
      const { actions } = await readSpecBehaviour({
        module: shapesModule,
        cfg: parseCfg(cfgWithNext('ProcessNext')),
        bound,
      });
      return actions.map(({ name, params }) => `${name}(${params.join(', ')})`);
    };
    expect(await actionSignatures('Drop', 'Hold')).toEqual(['Drop()', 'Hold(s)']);
    expect(await actionSignatures('Drop', 'Hold', 'Take', 'Move')).toEqual([
      'Drop()',
      'Take(s)',
      'Move(from, to)',
    ]);
  });

  it('omits parameters that are determined by the state', async () => {
    const { actions } = await read(cfgWithNext('OneGivenNext'));
    expect(actions.map(({ name, params }) => [name, params])).toEqual([
      ['Take', ['s']],
      ['Move', ['to']],
    ]);
  });

  it('rejects a cfg that does not match the spec', async () => {
    const errorCode = async (cfg: string): Promise<string> =>
      read(cfg).then(
        () => 'accepted',
        (error: { code: string }) => error.code,
      );
    // TLC ignores a value that is assigned to an undeclared constant.
    expect(await errorCode(`${cfgWithNext('FlatNext')}CONSTANT Zork = 3\n`)).toBe('accepted');
    expect(await errorCode(`${cfgWithNext('FlatNext')}CONSTANT Zork <- Pairs\n`)).toBe(
      'unknown-constant',
    );
    expect(await errorCode('INIT Init\nNEXT FlatNext\nCONSTANT None = None\n')).toBe(
      'missing-constant',
    );
    expect(await errorCode(cfgWithNext('Nothing'))).toBe('unknown-operator');
    expect(await errorCode(cfgWithNext('FlatNext', 'INVARIANT Nope\n'))).toBe('unknown-operator');
    expect(await errorCode(cfgWithNext('FlatNext', 'CONSTANT Pairs <- Zork\n'))).toBe(
      'unknown-operator',
    );
    expect(await errorCode(constants)).toBe('config');
  });

  it(
    'accepts an initial predicate and a next-state relation that are inlined in the specification',
    { tags: 'full' },
    async () => {
      const body = "VARIABLE x\nOne == x = TRUE\nSpec == One /\\ x \\in BOOLEAN /\\ [][x' = ~x]_x";
      const module = await writeModule('Inline', body);
      const cfg = 'SPECIFICATION Spec\n';
      expect(await readSpecBehaviour({ module, cfg: parseCfg(cfg) })).toMatchObject({
        init: 'One /\\ (x \\in BOOLEAN)',
        actions: [{ name: 'Next', params: [] }],
      });
      const { graph } = await stateGraph({ ...limits, module, cfg });
      expect([graph?.nodeCount, graph?.labels.map(({ action }) => action)]).toEqual([2, ['Next']]);
    },
  );

  it('recognizes the termination step of PlusCal, which older translations leave unnamed', async () => {
    const body = `EXTENDS Naturals
VARIABLES x, pc
vars == << x, pc >>
ProcSet == 1..2
Init == x = 0 /\\ pc = [self \\in ProcSet |-> "A"]
A(self) == pc[self] = "A" /\\ x' = x + 1 /\\ pc' = [pc EXCEPT ![self] = "Done"]
p(self) == A(self)
Next == (\\E self \\in 1..2: p(self))
           \\/ (* Disjunct to prevent deadlock on termination *)
              ((\\A self \\in ProcSet: pc[self] = "Done") /\\ UNCHANGED vars)`;
    const module = await writeModule('Older', body);
    const cfg = 'INIT Init\nNEXT Next\n';
    const { graph } = await stateGraph({ ...limits, module, cfg });
    expect(new Set(graph?.labels.map(({ action }) => action))).toEqual(
      new Set(['A', 'Terminating']),
    );
    const bound = await readSpecBehaviour({ module, cfg: parseCfg(cfg), bound: ['A'] });
    expect(bound.actions.map(({ name }) => name)).toEqual(['A']);
  });

  it('accepts the specification of a named instance', { tags: 'full' }, async () => {
    await writeModule(
      'Counter',
      `EXTENDS Naturals
CONSTANT Top
VARIABLE n
vars == <<n>>
Init == n = 0
Up == n < Top /\\ n' = n + 1
Reset == n = Top /\\ n' = 0
Next == Up \\/ Reset
Spec == Init /\\ [][Next]_vars /\\ WF_vars(Next)`,
    );
    const module = await writeModule(
      'Floors',
      `VARIABLE floor
Lift == INSTANCE Counter WITH Top <- 2, n <- floor
Spec == Lift!Spec
ComesBack == []<>(floor = 0)`,
    );
    const cfg = 'SPECIFICATION Spec\nPROPERTY ComesBack\n';
    const { graph, tlc } = await stateGraph({ ...limits, module, cfg });
    expect([tlc.verdict, graph?.nodeCount, graph?.labels.map(({ action }) => action)]).toEqual([
      'ok',
      3,
      ['Up', 'Reset'],
    ]);
    const unsplit = await stateGraph({ ...limits, module, cfg, bound: ['Next'] });
    expect(unsplit.graph?.labels.map(({ action }) => action)).toEqual(['Next']);
  });

  it('counts a state only once if Init generates it twice', { tags: 'full' }, async () => {
    const module = await writeModule(
      'Twice',
      "EXTENDS Naturals\nVARIABLE x\nInit == x = 0 \\/ x \\in {0, 1}\nNext == x' = 1 - x",
    );
    const { graph } = await stateGraph({ ...limits, module, cfg: 'INIT Init\nNEXT Next\n' });
    expect([graph?.nodeCount, graph?.edgeCount]).toEqual([2, 2]);
  });

  it('splits a fair specification into its parts', async () => {
    const spec = await read(`SPECIFICATION FairSpec\n${constants}`);
    expect(spec).toMatchObject({ init: 'Init', next: 'FlatNext', subscript: 'vars' });
    expect(spec.fairness).toEqual(['\\A s \\in Sites : WF_vars(Take(s))']);
  });

  it.each([
    ['VIEW View', 'quotient'],
    ['SYMMETRY Pairs', 'quotient'],
    ['ACTION_CONSTRAINT PrimedBound', 'primed-constraint'],
  ])('refuses to prepare a model for replay if its cfg has %s', async (line, code) => {
    const prepared = prepareModel(
      { module: shapesModule, cfg: cfgWithNext('FlatNext', `${line}\n`) },
      'replay',
    );
    await expect(prepared).rejects.toMatchObject({ code, next: expect.stringMatching(/\w/) });
  });
});
