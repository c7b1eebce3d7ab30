/** A saved failure must show its bug, in whichever order sets arrived when it was found. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import type { ReplayBindingOptions } from '../../../../conformance/checks/replay/replayBinding.ts';
import type { AnyRunningBinding } from '../../../../conformance/project/binding/loadBinding.ts';
import { defineRunningBinding } from '../../../../conformance/project/binding/runningBinding.ts';
import { replayBinding } from '../../../../conformance/ui/library/replayBinding.ts';
import { SourceTree } from '../../base/userCode/sourceTree.ts';

const regions = 'CONSTANT Regions = {"west", "east", "central"} CHECK_DEADLOCK FALSE';

// In Route, the graph meets the regions in an order that none of its traces has.
const files = {
  'Drain.tla': String.raw`---- MODULE Drain ----
CONSTANT Regions
VARIABLES down
Init == down = {}
Stop(r) == r \notin down /\ down' = down \cup {r}
Next == \E r \in Regions : Stop(r)
====`,
  'Drain.cfg': `INIT Init NEXT Next ${regions}`,
  'Route.tla': String.raw`---- MODULE Route ----
CONSTANT Regions
VARIABLES target
Init == target = "none"
West == target = "none" /\ target' = "west"
East == target = "none" /\ target' = "east"
Central == target = "none" /\ target' = "central"
Clear(among) == target \in among /\ target' = "none"
Next == West \/ East \/ Central \/ \E among \in {Regions} : Clear(among)
====`,
  'Route.cfg': `INIT Init NEXT Next ${regions}`,
};

type Strict = false | '0.5' | '0.6';

/** Makes code whose bug concerns the region at this position of a set. */
type Subject = (tree: SourceTree, position: number) => AnyRunningBinding;

interface Drain {
  readonly regions: string[];
  down: Set<string>;
}

interface DrainStore {
  read(): Promise<string[]>;
  write(names: string[]): Promise<void>;
  add(name: string): Promise<boolean>;
}

interface Route {
  readonly regions: Set<string>;
  target: string;
}

const fixed = -1;

const modelOf = (tree: SourceTree, name: string) => ({
  name,
  spec: tree.path(`${name}.tla`),
  model: tree.path(`${name}.cfg`),
});

/** Forgets to stop the region at this position of the constant. */
const skippingDrain: Subject = (tree, position) =>
  defineRunningBinding<Drain>({
    ...modelOf(tree, 'Drain'),
    overlap: false,
    start: ({ Regions }) => ({ regions: [...(Regions as Set<string>)], down: new Set() }),
    observe: ({ down }) => ({ down: new Set(down) }),
    actions: {
      Stop({ regions, down }, { r }: { r: string }) {
        if (down.has(r)) return false;
        if (regions.indexOf(r) !== position) down.add(r);
        return undefined;
      },
    },
  });

/** Stops the region at this position by a read and a write, between which it can lose an update. */
const racingDrain: Subject = (tree, position) =>
  defineRunningBinding<Drain & { store: DrainStore }>({
    ...modelOf(tree, 'Drain'),
    deterministic: true,
    overlap: { except: [] },
    start({ Regions }, _initial, runtime) {
      const state: Drain = { regions: [...(Regions as Set<string>)], down: new Set() };
      const store = runtime.interleave<DrainStore>({
        read: async () => [...state.down],
        write: async (names) => void (state.down = new Set(names)),
        add: async (name) => !state.down.has(name) && state.down.add(name).has(name),
      });
      return Object.assign(state, { store });
    },
    observe: ({ down }) => ({ down: new Set(down) }),
    actions: {
      async Stop({ regions, store }, { r }: { r: string }) {
        if (regions.indexOf(r) !== position) return store.add(r);
        const down = await store.read();
        if (down.includes(r)) return false;
        await store.write([...down, r]);
        return true;
      },
    },
  });

function routeTo(region: string) {
  return (state: Route) => {
    if (state.target !== 'none') return false;
    state.target = region;
    return true;
  };
}

/** Forgets to clear the target at this position of the list that `listOf` makes. */
const stuckRoute =
  (listOf: (state: Route, among: Set<string>) => string[]): Subject =>
  (tree, position) =>
    defineRunningBinding<Route>({
      ...modelOf(tree, 'Route'),
      overlap: false,
      start: ({ Regions }) => ({ regions: Regions as Set<string>, target: 'none' }),
      observe: ({ target }) => ({ target }),
      actions: {
        West: routeTo('west'),
        East: routeTo('east'),
        Central: routeTo('central'),
        Clear(state, { among }: { among: Set<string> }) {
          if (state.target === 'none') return false;
          if (listOf(state, among).indexOf(state.target) !== position) state.target = 'none';
          return true;
        },
      },
    });

const byConstant = stuckRoute(({ regions }) => [...regions]);

const subjects = {
  'a wrong step': skippingDrain,
  'a race': racingDrain,
  'a bug by the order of a constant': byConstant,
  'a bug by the order of an argument': stuckRoute((_, among) => [...among]),
};

async function saveFailures(
  tree: SourceTree,
  binding: AnyRunningBinding,
  strict: Strict,
  options: ReplayBindingOptions = {},
) {
  const settings = { checker: 'engine', save: tree.path('saved'), gaps: { strict } } as const;
  const { report } = await replayBinding(binding, { ...settings, ...options });
  const saved = report.failures.flatMap((failure) => failure.saved ?? []);
  expect(saved).not.toEqual([]);
  return saved;
}

async function saveFailure(...args: Parameters<typeof saveFailures>) {
  return (await saveFailures(...args))[0]!;
}

async function repeat(binding: AnyRunningBinding, traces: string[]) {
  return (await replayBinding(binding, { traces, gaps: { strict: false } })).report;
}

describe.each(Object.entries(subjects))('%s', (_, subject) => {
  it.each([
    { position: 0, strict: false },
    { position: 2, strict: false },
    { position: 0, strict: true },
    { position: 2, strict: true },
    { position: 2, strict: true },
  ] as const)(
    'at position $position, saved under strict: $strict, recurs without strict until it is fixed',
    async ({ position, strict }) => {
      const tree = new SourceTree(files);
      const saved = await saveFailure(tree, subject(tree, position), strict);
      expect((await repeat(subject(tree, position), [saved])).verdict).toBe('violation');
      expect((await repeat(subject(tree, fixed), [saved])).verdict).toBe('ok');
    },
  );
});

/** Removes what 0.5.0 did not write. */
function asReleased(path: string) {
  const { bisimEvidence: _, setOrder: __, ...file } = JSON.parse(readFileSync(path, 'utf8'));
  if (file['#meta'] === undefined) return file;
  const { bisim, description } = file['#meta'];
  const failure = { ...JSON.parse(bisim), setOrder: undefined, members: undefined };
  return { ...file, '#meta': { format: 'ITF', description, bisim: JSON.stringify(failure) } };
}

describe.each([0, 2])('a failure at position %i that 0.5.0 saved', (position) => {
  it.each([
    { name: 'old.itf.json', subject: skippingDrain },
    { name: 'old.schedule.json', subject: racingDrain },
  ])('recurs from $name until it is fixed', async ({ name, subject }) => {
    const tree = new SourceTree(files);
    tree.write({ [name]: asReleased(await saveFailure(tree, subject(tree, position), '0.5')) });
    const traces = [tree.path(name)];
    expect((await repeat(subject(tree, position), traces)).verdict).toBe('violation');
    expect((await repeat(subject(tree, fixed), traces)).verdict).toBe('ok');
  });
});

describe.each([
  { strict: true, other: '0.6' },
  { strict: true, other: '0.5' },
] as const)('a trace that was saved under strict: $strict', ({ strict, other }) => {
  it('advises the other version if the code passes in the other order', async () => {
    const tree = new SourceTree(files);
    const broken = skippingDrain(tree, 0);
    const { warnings } = await repeat(broken, [await saveFailure(tree, broken, strict)]);
    expect(JSON.stringify(warnings)).toContain(`set gaps.strict to '${other}'`);
  });

  it('keeps its order beside a trace of the other one', async () => {
    const tree = new SourceTree(files);
    const saved = await saveFailure(tree, skippingDrain(tree, 0), strict);
    const passing = await saveFailure(tree, skippingDrain(tree, 1), other);
    expect((await repeat(skippingDrain(tree, 0), [passing])).verdict).toBe('ok');
    expect((await repeat(skippingDrain(tree, 0), [passing, saved])).verdict).toBe('violation');
  });

  // Such a file has no evidence for a waiver, like that of an adapter.
  it('keeps its order when its own replay saves it again', async () => {
    const tree = new SourceTree(files);
    const broken = skippingDrain(tree, 0);
    const traces = [await saveFailure(tree, broken, strict)];
    const savedAgain = await saveFailure(tree, broken, false, { traces, continue: true });
    expect(readFileSync(savedAgain, 'utf8')).not.toContain('bisimEvidence');
    expect((await repeat(broken, [savedAgain])).verdict).toBe('violation');
  });
});

/** What a saved trace says about its failure. */
const savedInfo = (path: string) =>
  JSON.parse(JSON.parse(readFileSync(path, 'utf8'))['#meta'].bisim);

/** Returns a copy of a saved trace, with these changes to what it says about its failure. */
function editedCopy(
  tree: SourceTree,
  path: string,
  changes: object,
  name = 'edited.itf.json',
): string {
  const itf = JSON.parse(readFileSync(path, 'utf8'));
  itf['#meta'].bisim = JSON.stringify({ ...savedInfo(path), ...changes });
  tree.write({ [name]: itf });
  return tree.path(name);
}

describe('a trace in the former order', () => {
  it.each([0, 1, 2])('recurs if a guided walk found it at position %i', async (position) => {
    const tree = new SourceTree(files);
    const broken = byConstant(tree, position);
    const saved = await saveFailure(tree, broken, '0.5', { mode: 'guided', steps: 200 });
    expect((await repeat(broken, [saved])).verdict).toBe('violation');
  });

  it('recurs beside one whose graph had another order', async () => {
    const tree = new SourceTree(files);
    const broken = byConstant(tree, 0);
    const saved = await saveFailure(tree, broken, '0.5');
    const { constants } = savedInfo(saved).members;
    const members = { constants: constants.toReversed(), steps: [] };
    const passing = editedCopy(tree, saved, { members });
    expect((await repeat(broken, [passing])).verdict).toBe('ok');
    for (const traces of [
      [saved, passing],
      [passing, saved],
    ])
      expect(await repeat(broken, traces)).toMatchObject({ verdict: 'violation', paths: 2 });
  });

  it.each([
    { strict: true, hasGap: false },
    { strict: true, hasGap: true },
  ] as const)(
    'waives without strict a bug that was saved under $strict',
    async ({ strict, hasGap }) => {
      const tree = new SourceTree(files);
      const broken = byConstant(tree, 0);
      const waivers = { [await saveFailure(tree, broken, strict)]: 'a known bug' };
      const options = { checker: 'engine', gaps: { strict: false } } as const;
      const { report } = await replayBinding({ ...broken, waivers }, options);
      expect(report.verdict).toBe('ok');
      expect(report.gaps?.some(({ id }) => id === 'order-of-sets')).toBe(hasGap);
    },
  );

  it('passes with a warning if strict chooses the other order', async () => {
    const tree = new SourceTree(files);
    const broken = byConstant(tree, 0);
    const traces = [await saveFailure(tree, broken, '0.5')];
    const { report } = await replayBinding(broken, { traces, gaps: { strict: true } });
    expect(report.failures).toEqual([]);
    expect(JSON.stringify(report.warnings)).toContain('replay the whole model too');
  });

  it.each([
    { changes: { setOrder: 'Former' }, place: 'setOrder' },
    { changes: { members: { constants: ['{'], steps: [] } }, place: 'members.constants.0' },
  ])('is rejected if its $place is damaged', async ({ changes, place }) => {
    const tree = new SourceTree(files);
    const broken = skippingDrain(tree, 0);
    const damaged = editedCopy(tree, await saveFailure(tree, broken, '0.5'), changes);
    await expect(repeat(broken, [damaged])).rejects.toThrow(`not a valid saved failure: ${place}:`);
  });
});

/** Makes an action of Route throw wherever it is enabled. */
function throwingIn(
  action: string,
  binding: AnyRunningBinding,
  message = () => 'a typing error',
): AnyRunningBinding {
  const mistyped = ({ target }: Route) => {
    if ((target === 'none') === (action === 'Clear')) return false;
    throw new Error(message());
  };
  return { ...binding, actions: { ...binding.actions, [action]: mistyped } };
}

/** Saves a failure on the path on which this region is the target, and is then cleared. */
function saveClearing(tree: SourceTree, broken: AnyRunningBinding, strict: Strict, region: string) {
  const steps = [{ target: 'none' }, { target: region }, { target: 'none' }];
  tree.write({ [`${region}.itf.json`]: { vars: ['target'], states: steps } });
  return saveFailure(tree, broken, strict, { traces: [tree.path(`${region}.itf.json`)] });
}

describe.each([
  { order: 'west,east,central', isFormer: true },
  { order: 'central,east,west', isFormer: false },
])('a binding that clears its target only in the order $order', ({ order, isFormer }) => {
  const reliant = (tree: SourceTree) =>
    stuckRoute(({ regions, target }) => ([...regions].join() === order ? [] : [target]))(tree, 0);

  it.each([
    { action: 'West', options: {} },
    { action: 'West', options: { continue: true } },
    { action: 'Clear', options: {} },
  ])(
    'passes what was saved for a bug in $action with $options once that is fixed, or asks for strict',
    async ({ action, options }) => {
      const tree = new SourceTree(files);
      const broken = throwingIn(action, reliant(tree));
      const traces = await saveFailures(tree, broken, false, options);
      for (const trace of traces) expect((await repeat(broken, [trace])).verdict).toBe('violation');
      const { verdict, warnings } = await repeat(reliant(tree), traces);
      // A trace that ends with West never clears its target, and a value cannot be loaded anew.
      const needsStrict = !isFormer && action === 'Clear';
      expect(verdict).toBe(needsStrict ? 'violation' : 'ok');
      expect(JSON.stringify(warnings).includes("set gaps.strict to '0.6'")).toBe(needsStrict);
    },
  );
});

describe('a bug that shows in both orders', () => {
  it('is saved as a schedule that recurs under each version of strict', async () => {
    const tree = new SourceTree(files);
    const broken = racingDrain(tree, 1);
    const traces = [await saveFailure(tree, broken, false)];
    expect(JSON.parse(readFileSync(traces[0]!, 'utf8')).setOrder).toBe('either');
    for (const strict of [false, '0.5', '0.6'] as const) {
      const { report } = await replayBinding(broken, { traces, gaps: { strict } });
      expect(report.verdict).toBe('violation');
    }
    expect((await repeat(racingDrain(tree, fixed), traces)).verdict).toBe('ok');
  });

  it('still fails if it fails in another way', async () => {
    const tree = new SourceTree(files);
    const traces = await saveFailures(tree, throwingIn('Clear', byConstant(tree, fixed)), false);
    const swallowing = stuckRoute(({ target }) => [target])(tree, 0);
    expect((await repeat(swallowing, traces)).verdict).toBe('violation');
  });

  it('is recognized although its message has an id of its own in each run', async () => {
    const tree = new SourceTree(files);
    let requests = 0;
    const broken = throwingIn(
      'West',
      byConstant(tree, fixed),
      () => `request ${requests++} failed`,
    );
    const saved = await saveFailure(tree, broken, false);
    expect(savedInfo(saved).setOrder).toBe('either');
  });

  it('can be waived without a gap for the order', async () => {
    const tree = new SourceTree(files);
    const broken = byConstant(tree, 1);
    const waivers = { [await saveFailure(tree, broken, false)]: 'a known bug' };
    const options = { checker: 'engine', gaps: { strict: false } } as const;
    const { report } = await replayBinding({ ...broken, waivers }, options);
    expect(report.verdict).toBe('ok');
    expect(report.gaps).not.toContainEqual(expect.objectContaining({ id: 'order-of-sets' }));
  });
});

describe('a binding that clears "west" only in the former order', () => {
  const reliant = (tree: SourceTree) => byConstant(tree, 2);

  const saveHidden = (tree: SourceTree, strict: Strict) =>
    saveClearing(tree, throwingIn('Clear', reliant(tree)), strict, 'west');

  it('passes a trace once the bug that hid its reliance is fixed', async () => {
    const tree = new SourceTree(files);
    const traces = [await saveHidden(tree, false)];
    expect((await repeat(throwingIn('Clear', reliant(tree)), traces)).verdict).toBe('violation');
    expect((await repeat(reliant(tree), traces)).verdict).toBe('ok');
  });

  // The same trace cannot tell this from a bug whose exception is now swallowed.
  it('fails that trace, with advice, if it was saved under strict: 0.6', async () => {
    const tree = new SourceTree(files);
    const { verdict, warnings } = await repeat(reliant(tree), [await saveHidden(tree, '0.6')]);
    expect(verdict).toBe('violation');
    expect(JSON.stringify(warnings)).toContain("set gaps.strict to '0.5'");
  });

  it('passes traces of both orders together, if it passes each', async () => {
    const tree = new SourceTree(files);
    const former = await saveHidden(tree, '0.5');
    const sorted = await saveFailure(tree, throwingIn('East', byConstant(tree, fixed)), '0.6');
    const { verdict, gaps } = await repeat(reliant(tree), [former, sorted]);
    expect(verdict).toBe('ok');
    expect(gaps).not.toContainEqual(expect.objectContaining({ id: 'order-of-sets' }));
  });
});

describe('code that starts from the state that it is given', () => {
  const counterFiles = {
    'Count.tla': String.raw`---- MODULE Count ----
VARIABLES key, n
Init == key \in {0, 1} /\ n = 0
Add == n = 0 /\ n' = 1 /\ key' = key
Next == Add
====`,
    'Count.cfg': 'INIT Init NEXT Next CHECK_DEADLOCK FALSE',
  };

  /** `start` and `Add` each throw for the listed keys. */
  const counter = (tree: SourceTree, throws: { start?: number[]; Add?: number[] } = {}) =>
    defineRunningBinding<{ key: number; n: number }>({
      ...modelOf(tree, 'Count'),
      overlap: false,
      start(_constants, initial) {
        const { key, n } = initial as { key: number; n: number };
        if (throws.start?.includes(key)) throw new Error('no such key');
        return { key, n };
      },
      observe: ({ key, n }) => ({ key, n }),
      actions: {
        Add(state) {
          if (state.n !== 0) return false;
          if (throws.Add?.includes(state.key)) throw new Error('an overflow');
          state.n = 1;
          return true;
        },
      },
    });

  /** One failure at the first call for each key, in different orders. */
  const saveBoth = async (tree: SourceTree) => [
    await saveFailure(tree, counter(tree, { Add: [0] }), '0.5'),
    await saveFailure(tree, counter(tree, { Add: [1] }), '0.6'),
  ];

  it('saves a failure for either order, since its model has no set', async () => {
    const tree = new SourceTree(counterFiles);
    const saved = await saveFailure(tree, counter(tree, { Add: [0] }), false);
    expect(savedInfo(saved).setOrder).toBe('either');
  });

  it('passes failures of its first call once they are fixed, with one self-test', async () => {
    const tree = new SourceTree(counterFiles);
    const { verdict, knownBad } = await repeat(counter(tree), await saveBoth(tree));
    expect(verdict).toBe('ok');
    expect(knownBad).toMatchObject([{ rejected: true }]);
  });

  it('has a violation if `start` throws in one run, and an error if it throws in all', async () => {
    const tree = new SourceTree(counterFiles);
    const traces = await saveBoth(tree);
    const { verdict } = await repeat(counter(tree, { start: [0], Add: [1] }), traces);
    expect(verdict).toBe('violation');
    await expect(repeat(counter(tree, { start: [0, 1] }), traces)).rejects.toThrow('no such key');
  });
});
