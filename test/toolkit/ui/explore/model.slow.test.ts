/**
 * Tests the `Explorer` class directly, without a server or a page. All tests share one module,
 * which is parsed once, and select its actions and properties through their cfg. A node is a state
 * at the end of an explored path, and a key identifies a step so that a path can be followed again.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { NodeId, ExplorerPath, SearchResult } from '../../../../conformance/ui/explore/api.ts';
import type { CodeUnderTest } from '../../../../conformance/ui/explore/model/codeUnderTest.ts';
import {
  Explorer,
  type ExplorerOptions,
} from '../../../../conformance/ui/explore/model/explorer.ts';
import { loadExplorerModel } from '../../../../conformance/ui/explore/model/loadModel.ts';
import { readItf } from '../../../../conformance/tla/graph/traces/itf.ts';
import { extraInitialState } from '../../../../conformance/results/replay/failure.ts';
import { failureView } from '../../../../conformance/report/replay/failureView.ts';
import { createSpecFolder } from '../../tla/spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';

const { writeModule, folder } = createSpecFolder();

const moduleBody = String.raw`EXTENDS Naturals, TLC
CONSTANTS Node, Max, Stride
ASSUME Stride > 0
VARIABLES x, y
Init == x = 0 /\ y = {}
Send(from, to) == from # to /\ y' = y \cup {[type |-> "ping", to |-> to]} /\ UNCHANGED x
Receive(n) == \E m \in y : x' = x + Stride /\ m.to = n /\ x < Max /\ UNCHANGED y
Network == \E n \in Node : Receive(n) \/ \E other \in Node : Send(n, other)
Add == x < Max /\ x' = x + Stride /\ UNCHANGED y
Twin == x < Max /\ x' \in {x + Stride} /\ (y' = y \/ UNCHANGED y)
Count == Add \/ Twin
Either == (x = 7 /\ UNCHANGED <<x, y>>) \/ (x = 8 /\ UNCHANGED <<x, y>>)
Each == \A i \in {0, 1} : x = i /\ UNCHANGED <<x, y>>
Broken == x' = 1 \div x /\ UNCHANGED y
Stuck == Either \/ Each \/ Broken
WideInit == x \in 1..2000 /\ y \in 1..2000
Wide == x' \in 1..2000 /\ y' \in 1..2000
Hide == x = 0 /\ x' = 1 /\ y' \in {{5}, {6}, {7}}
Reveal == x' \in y /\ UNCHANGED y
Guess == Hide \/ Reveal
Clear(n) == y' = {} /\ UNCHANGED x
Lossy == Network \/ \E n \in Node : Clear(n)
NamedInit == x = [n \in {"p"} |-> 0] /\ y = {}
Named == \E n \in {"none", "p"} : Clear(n)
RandomInit == x = RandomElement({1, 2}) /\ y = {}
Small == x < 2
VerySmall == x < 1
AtMax == x = Max
Never == x > Max
Unbounded == \E z : z = x
Deep == x < TLCGet("level")
Short == [][x' < 3]_x
Finishes == <>AtMax
Below == x >= 0 /\ \A k \in {3, 4} : x < k`;

/**
 * `next` names the next-state relation. More cfg text, such as `INVARIANT Small`, may follow it.
 */
const cfg = (next: string, { init = 'Init', max = 3, stride = 1 } = {}): string =>
  `CONSTANTS Node = {a, b} Max = ${max} Stride = ${stride}\nINIT ${init}\nNEXT ${next}`;

async function openExplorer(
  cfgText: string,
  options: Partial<ExplorerOptions> = {},
): Promise<Explorer> {
  const loaded = await loadExplorerModel({
    module: await writeModule('Toy', moduleBody),
    cfg: 'Toy.cfg',
    cfgText,
  });
  return new Explorer({ ...loaded, title: 'Toy', ...options });
}

/**
 * Builds a path from the first initial state by taking the first successor of each action in turn.
 */
async function walk(explorer: Explorer, ...actions: string[]): Promise<ExplorerPath> {
  let path: ExplorerPath = { steps: [] };
  for (const action of ['Init', ...actions]) {
    const { items } = await explorer.successors({
      node: lastNodeOf(path),
      action,
      offset: 0,
      limit: 1,
    });
    path = await explorer.follow({ from: 0, keys: [...keysOf(path), items[0]!.key] });
  }
  return path;
}

const lastNodeOf = ({ steps }: ExplorerPath): NodeId => steps.at(-1)?.node ?? 0;
const keysOf = ({ steps }: ExplorerPath): string[] => steps.map(({ key }) => key);
const problemsOf = ({ steps }: ExplorerPath): (string | undefined)[] =>
  steps.map(({ problem }) => problem);
const valuesOfX = (explorer: Explorer, path: ExplorerPath): string =>
  explorer
    .pathTo(lastNodeOf(path))
    .map(({ state }) => state['x'])
    .join(' ');

/** Takes the given actions, and returns the source text of each guard that is false afterwards. */
async function falseGuards(explorer: Explorer, ...actionNames: string[]): Promise<string[]> {
  const { actions } = await explorer.view({
    node: lastNodeOf(await walk(explorer, ...actionNames)),
  });
  return actions.flatMap((action) =>
    action.falseGuards.map(({ span, args }) => {
      // Lines count from 1, and the module's header line precedes the body.
      const text = moduleBody.split('\n')[span.line - 2]!.slice(span.column - 1, span.endColumn);
      return `${action.name}(${args.map(({ value }) => value).join()}): ${text}`;
    }),
  );
}

/** Searches until it has a result: for a state that satisfies `goal`, or else for a violation. */
async function searchToEnd(explorer: Explorer, goal?: string, from = 0): Promise<SearchResult> {
  for (;;) {
    const result = await explorer.search({ from, ...(goal && { goal }) });
    if (result.status !== 'running') return result;
  }
}

describe.skipIf(!hasJava)('stepping', () => {
  it('reports the arguments, process and messages of a step, including a message that is read but not removed', async () => {
    const { steps } = await walk(await openExplorer(cfg('Network')), 'Send', 'Receive');
    const ping = '[to |-> b, type |-> "ping"]';
    expect(steps.slice(1)).toMatchObject([
      {
        args: [
          { name: 'from', value: 'a' },
          { name: 'to', value: 'b' },
        ],
        process: 'a',
        sent: [ping],
        changed: ['y'],
      },
      { action: 'Receive', process: 'b', received: [ping], changed: ['x'] },
    ]);
  });

  it('does not treat a discarded message as received, or a string as a process unless it indexes a variable', async () => {
    const { steps } = await walk(await openExplorer(cfg('Lossy')), 'Send', 'Clear');
    expect(steps[2]!.received).toBeUndefined();
    const explorer = await openExplorer(cfg('Named', { init: 'NamedInit' }));
    const node = lastNodeOf(await walk(explorer));
    const { items } = await explorer.successors({ node, action: 'Clear', offset: 0, limit: 5 });
    expect(items.map(({ process }) => process)).toEqual([undefined, '"p"']);
  });

  it('distinguishes two actions with the same successor, and lists each step once', async () => {
    const explorer = await openExplorer(cfg('Count'));
    const [add, twin] = [await walk(explorer, 'Add'), await walk(explorer, 'Twin')];
    expect([add.steps[1]!.action, twin.steps[1]!.action]).toEqual(['Add', 'Twin']);
    const page = await explorer.successors({
      node: lastNodeOf(add),
      action: 'Twin',
      offset: 0,
      limit: 5,
    });
    expect(page).toMatchObject({
      items: [{ changes: [{ before: '1', after: '2' }] }],
      hasMore: false,
    });
  });

  it('blames the guard that fails for every binding of the quantified variables, and never an assignment', async () => {
    const explorer = await openExplorer(cfg('Network', { max: 1 }));
    const sends = ['Send(a,a): from # to', 'Send(b,b): from # to'];
    expect(await falseGuards(explorer)).toEqual([
      String.raw`Receive(a): \E m \in y`,
      String.raw`Receive(b): \E m \in y`,
      ...sends,
    ]);
    expect(await falseGuards(explorer, 'Send')).toEqual(['Receive(a): m.to = n', ...sends]);
    expect(await falseGuards(explorer, 'Send', 'Receive')).toContain('Receive(b): x < Max');
  });

  it('explains each false disjunct, and reports an evaluation error as an error, not as a false guard', async () => {
    const explorer = await openExplorer(cfg('Stuck'));
    expect(await falseGuards(explorer)).toEqual([
      'Either(): x = 7',
      'Either(): x = 8',
      'Each(): x = i',
    ]);
    const { actions } = await explorer.view({ node: lastNodeOf(await walk(explorer)) });
    expect(actions.filter(({ error }) => error).map(({ name }) => name)).toEqual(['Broken']);
  });

  it('checks invariants and action properties at every step', async () => {
    const explorer = await openExplorer(cfg('Count INVARIANT Small PROPERTY Short'));
    expect(problemsOf(await walk(explorer, 'Add', 'Add', 'Add'))).toEqual([
      undefined,
      undefined,
      'Small is violated.',
      'Small is violated.\nShort is violated.',
    ]);
  });

  it('names a violated invariant whose name ends that of another', async () => {
    const explorer = await openExplorer(cfg('Count INVARIANT VerySmall Small'));
    expect(problemsOf(await walk(explorer, 'Add', 'Add')).at(-1)).toBe(
      'VerySmall is violated.\nSmall is violated.',
    );
  });

  it('names the false part of a violated property, with its witnesses', async () => {
    const explorer = await openExplorer(cfg('Count INVARIANT Below PROPERTY Short'));
    const node = lastNodeOf(await walk(explorer, 'Add', 'Add', 'Add'));
    expect((await explorer.view({ node })).invariants).toMatchObject([
      { falsePart: { text: 'x < k', witnesses: [{ name: 'k', value: '3' }], values: { x: '3' } } },
      { falsePart: { text: "x' < 3", values: { "x'": '3' } } },
    ]);
  });

  it('paginates four million initial states and successors', async () => {
    const explorer = await openExplorer(cfg('Wide', { init: 'WideInit' }));
    for (const node of [0, lastNodeOf(await walk(explorer))]) {
      const [status] = (await explorer.view({ node })).actions;
      expect(status).toMatchObject({ isEnabled: true, error: undefined });
      const keys = new Set<string>();
      for (const offset of [0, 150, 300]) {
        const page = await explorer.successors({ node, action: status!.name, offset, limit: 150 });
        expect(page.hasMore).toBe(true);
        expect(page.items[1]!.changes!.at(-1)!.after).toBe(`${offset + 2}`);
        for (const { key } of page.items) keys.add(key);
      }
      expect(keys.size).toBe(450);
    }
  });

  it('replays a saved path in a changed model for as long as its actions are enabled', async () => {
    const keys = keysOf(await walk(await openExplorer(cfg('Count')), 'Add', 'Twin', 'Add'));
    const changed = await openExplorer(cfg('Count', { stride: 2 }));
    const path = await changed.follow({ from: 0, keys });
    expect(valuesOfX(changed, path)).toBe('0 2 4');
    expect(path.note).toContain('3 of its 4');
    for (const key of ['', '_', '__proto__', 'z'.repeat(16)])
      expect((await changed.follow({ from: 0, keys: [key] })).steps).toEqual([]);
  });

  it('rejects a false assumption and names an unsupported operator', async () => {
    await expect(openExplorer(cfg('Count', { stride: 0 }))).rejects.toThrow(
      'Toy.tla:4:8: this ASSUME is false',
    );
    await expect(openExplorer(cfg('Count', { init: 'RandomInit' }))).rejects.toThrow(
      'RandomElement',
    );
  });
});

describe.skipIf(!hasJava)('search', () => {
  it.each([
    ['Count INVARIANT Small', 'found', 'Small is violated', 3],
    ['Count PROPERTY Short', 'found', 'Short is violated', 4],
    ['Count PROPERTY AtMax', 'found', 'AtMax is violated', 1],
    ['Count', 'found', 'Deadlock', 4],
    ['Stuck', 'found', 'cannot be evaluated', 1],
    ['Count INVARIANT Small CONSTRAINT Small', 'found', 'Small is violated', 3],
    ['Count CONSTRAINT Small', 'limit', 'the constraint Small', undefined],
    ['Count ACTION_CONSTRAINT Small', 'limit', 'the constraint Small', undefined],
    ['Count INVARIANT Deep', 'limit', 'TLCGet', undefined],
    ['Wide', 'limit', '500 states', undefined],
    ['Count PROPERTY Finishes CHECK_DEADLOCK FALSE', 'exhausted', 'Finishes, deadlock', undefined],
  ])('of %s ends with %s', async (next, status, note, length) => {
    const result = await searchToEnd(await openExplorer(cfg(next), { statesMax: 500 }));
    expect([result.status, result.path?.steps.length]).toEqual([status, length]);
    expect(result.note).toContain(note);
  });

  it('finds the shortest path to a goal from a given state', async () => {
    const explorer = await openExplorer(cfg('Network INVARIANT Small'));
    const { path } = await searchToEnd(explorer, 'AtMax', lastNodeOf(await walk(explorer, 'Send')));
    expect(path!.steps.map(({ action }) => action)).toEqual(['Receive', 'Receive', 'Receive']);
    expect(await searchToEnd(explorer, 'AtMax', lastNodeOf(path!))).toMatchObject({
      path: { steps: [] },
    });
    expect(await searchToEnd(explorer, 'Never')).toMatchObject({ status: 'exhausted', states: 13 });
    expect((await searchToEnd(explorer, 'x')).note).toContain('TRUE or FALSE');
  });

  it('checks properties in the state where it starts', async () => {
    const explorer = await openExplorer(cfg('Count PROPERTY AtMax'));
    expect((await searchToEnd(explorer, undefined, lastNodeOf(await walk(explorer)))).note).toBe(
      'AtMax is violated.',
    );
  });

  it('resumes after other requests have used the model', { tags: 'full' }, async () => {
    const explorer = await openExplorer(cfg('Count', { max: 50_000 }));
    let result = await explorer.search({ from: 0, goal: 'Never' });
    while (result.status === 'running') {
      await walk(explorer, 'Add');
      result = await explorer.search({ from: 0, goal: 'Never' });
    }
    expect(result).toMatchObject({ status: 'exhausted', states: 50_001 });
  });
});

describe.skipIf(!hasJava)('imported paths', () => {
  const stepsWithX = (...values: number[]): { state: Record<string, string> }[] =>
    values.map((x) => ({ state: { x: `${x}` } }));

  it('infers the variables that a path omits from its later steps', async () => {
    const explorer = await openExplorer(cfg('Guess'));
    for (const last of [5, 6, 7]) {
      const path = await explorer.importPath({ steps: stepsWithX(0, 1, 1, last) });
      expect(path.steps.map(({ action }) => action)).toEqual([
        undefined,
        'Hide',
        'Stuttering',
        'Reveal',
      ]);
      expect(problemsOf(path).filter(Boolean)).toEqual([]);
    }
  });

  it('keeps an unreachable first state and a rejected step, also when the path is restored from its keys', async () => {
    const scenarios = [{ title: '', description: '', steps: stepsWithX(1, 2, 9) }];
    const path = await (await openExplorer(cfg('Count'), { scenarios })).scenario({ index: 0 });
    expect(problemsOf(path)).toEqual([
      'This is not an initial state.',
      undefined,
      'The spec does not allow this step.',
    ]);
    const other = await openExplorer(cfg('Count'), { scenarios });
    expect(valuesOfX(other, await other.follow({ from: 0, keys: keysOf(path) }))).toBe('1 2 9');
  });

  it('rejects wrong arguments, unknown actions and the trace of another spec', async () => {
    const explorer = await openExplorer(cfg('Network'));
    const args = ['from', 'to'].map((name) => ({ name, value: 'a' }));
    for (const step of [{ action: 'Send', args }, { action: 'Typo' }])
      expect(problemsOf(await explorer.importPath({ steps: [{}, step] }))[1]).toContain(
        'not allow',
      );
    await expect(explorer.importPath({ steps: [{ state: { z: '1' } }] })).rejects.toThrow(
      'the spec has x, y',
    );
    await expect(explorer.importPath({ steps: [{ state: { x: '{' } }] })).rejects.toThrow(
      'state 1',
    );
  });

  it('reports which parts of a saved failure no longer apply', async () => {
    const explorer = await openExplorer(cfg('Count INVARIANT Small'));
    const path = await explorer.importPath({
      steps: [{}, { state: { x: '9' }, problem: 'Saved.' }],
      // The saved behaviour is infinite: it loops back to step 1.
      lasso: 1,
    });
    expect(problemsOf(path)[1]).toContain('Saved.\nThe spec does not allow');
    expect(path.note).toContain('not rechecked');
    expect((await searchToEnd(explorer, undefined, lastNodeOf(path))).note).toContain(
      'unreachable',
    );
  });

  it('distinguishes a disabled step from renamed values, actions and variables', async () => {
    const explorer = await openExplorer(cfg('Network'));
    const receive = (value: string) => [{}, { action: 'Receive', args: [{ name: 'n', value }] }];
    const reasons = [];
    for (const steps of [receive('a'), receive('c'), stepsWithX(1), [{}, { action: 'Old' }]])
      reasons.push(explorer.obsoleteReason(lastNodeOf(await explorer.importPath({ steps }))));
    expect(reasons).toEqual([
      undefined,
      'Receive is never called with n = c',
      'its first state is not an initial state',
      'there is no action Old',
    ]);
    await expect(explorer.importPath({ steps: [{ state: { x: '0', z: '1' } }] })).rejects.toThrow(
      'the spec has x, y',
    );
  });

  it('imports, follows and exports 10,000 steps', { tags: 'full' }, async () => {
    const model = cfg('Count', { max: 10_000 });
    const path = await (
      await openExplorer(model)
    ).importPath({ steps: stepsWithX(...Array(10_001).keys()) });
    const other = await openExplorer(model);
    const trace = readItf(
      other.itf(lastNodeOf(await other.follow({ from: 0, keys: keysOf(path) }))),
    );
    expect([trace.length, trace.labels.at(-1)?.action]).toEqual([10_001, 'Add']);
  });
});

describe.skipIf(!hasJava)('expressions', () => {
  it('evaluates primed variables on the step into a state, even after the spec file becomes invalid', async () => {
    const explorer = await openExplorer(cfg('Count'));
    const nodes = (await walk(explorer, 'Add', 'Add')).steps.map(({ node }) => node);
    await writeModule('Toy', 'broken');
    const results = await explorer.evaluate({
      expression: String.raw`<<x' \div x, y>> \* ratio`,
      nodes,
    });
    expect(results.map((result) => ('value' in result ? result.value : 'error'))).toEqual([
      'error',
      'error',
      '<<2, {}>>',
    ]);
  });

  it('cannot start a program', async () => {
    const explorer = await openExplorer(cfg('Count'));
    const file = join(folder, 'touched');
    const expression = `LET IO == INSTANCE IOUtils IN IO!IOExec(<<"touch", "${file}">>)`;
    const nodes = [lastNodeOf(await walk(explorer))];
    expect(JSON.stringify(await explorer.evaluate({ expression, nodes }))).toContain(
      'does not support IOExec',
    );
    expect(existsSync(file)).toBe(false);
  });

  it.each([
    ['x) ELSE 0\n====', 'not a single expression'],
    ['missing + 1', 'missing is not defined'],
    [' ', 'empty'],
  ])('rejects %j', async (expression, message) => {
    await expect(
      (await openExplorer(cfg('Count'))).evaluate({ expression, nodes: [] }),
    ).rejects.toThrow(message);
  });

  it('evaluates precompiled definitions, but no other expressions, if it has no parser', async () => {
    const explorer = await openExplorer(cfg('Count'), { compile: undefined });
    const nodes = [lastNodeOf(await walk(explorer))];
    expect((await explorer.overview()).definitions).not.toContain('Unbounded');
    expect(await explorer.evaluate({ expression: 'Small', nodes })).toEqual([{ value: 'TRUE' }]);
    await expect(explorer.evaluate({ expression: 'x + 1', nodes })).rejects.toThrow('offline');
  });
});

describe.skipIf(!hasJava)('comparison with the code', () => {
  it.each([
    { kind: 'init', summary: extraInitialState, model: '0', after: { x: '7' } },
    {
      kind: 'forbidden',
      summary: 'extra',
      model: '1',
      action: 'Add',
      initial: { x: '0' },
      after: { x: '7' },
    },
  ] as const)(
    'shows a state that only the code reaches ($kind) as a difference until the code is fixed',
    async ({ model, ...failure }) => {
      const differences = [{ variable: 'x', code: '7', model, parts: [] }];
      const { modelSteps } = failureView(
        failure.kind === 'init'
          ? { ...failure, isExtraInitial: true, differences }
          : { ...failure, differences },
      );
      for (const isFixed of [false, true]) {
        const code: CodeUnderTest = {
          runTo: ({ state }) => Promise.resolve({ state: isFixed ? { x: model } : state }),
        };
        const explorer = await openExplorer(cfg('Count'), { code });
        const node = lastNodeOf(await explorer.importPath({ steps: modelSteps! }));
        const { step } = await explorer.view({ node });
        expect(step!.state['x']).toBe(model);
        // `apart` lists where the states of the code and the model differ.
        expect(step!.apart?.parts).toEqual(isFixed ? undefined : [{ at: 'x', code: '7', model }]);
        expect(await explorer.isUnreproduced(node)).toBe(isFixed);
      }
    },
  );

  it('points to a forbidden step that follows a saved failure', async () => {
    const code: CodeUnderTest = {
      runTo: ({ state }) => Promise.resolve({ state }),
      tryCalls: () => Promise.resolve([{ action: 'Twin', args: [], state: { x: '77' } }]),
    };
    const explorer = await openExplorer(cfg('Count'), { code });
    const { steps } = await explorer.importPath({ steps: [{ problem: 'Replay failed.' }] });
    expect(steps[0]!.problem).toContain('a forbidden step from here');
  });

  it('reports initial states that only the code has, and action calls that it did not try on the code', async () => {
    const code: CodeUnderTest = {
      runTo: ({ state }) => Promise.resolve({ state, initial: [{ x: '7' }] }),
    };
    const explorer = await openExplorer(cfg('Wide'), { code });
    const path = await walk(explorer);
    expect(problemsOf(path)).toEqual([`${extraInitialState}: x = 7`]);
    const view = await explorer.view({ node: lastNodeOf(path) });
    expect(view.unchecked).toContain('1,000 calls of Wide');
  });

  it('shows a difference, and only those steps of the code that the spec forbids', async () => {
    const code: CodeUnderTest = {
      runTo: ({ action, state }) =>
        Promise.resolve({ state: { x: action === 'Twin' ? '5' : state['x']! } }),
      tryCalls: ({ state }) =>
        Promise.resolve([{ action: 'Add', args: [], state: { x: `${Number(state['x']) + 1}` } }]),
    };
    const explorer = await openExplorer(cfg('Count', { max: 1 }), { code });
    const twin = await explorer.view({ node: lastNodeOf(await walk(explorer, 'Twin')) });
    expect(twin.step?.apart?.parts).toEqual([{ at: 'x', code: '5', model: '1' }]);
    expect((await explorer.view({ node: lastNodeOf(await walk(explorer)) })).codeOnly).toEqual([]);
    const from = lastNodeOf(await walk(explorer, 'Add'));
    const keys = (await explorer.view({ node: from })).codeOnly.map(({ key }) => key);
    expect(problemsOf(await explorer.follow({ from, keys }))[0]).toContain(
      'the code can do Add here, the model cannot',
    );
  });
});
