/** A saved failure must show its bug with sorted sets, or else be inconclusive. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import type { GapPolicy } from '../../../../conformance/base/verdict/gapPolicy.ts';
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
  'Sorted.cfg': 'INIT Init NEXT Next CONSTANT Regions = {"east", "west"} CHECK_DEADLOCK FALSE',
  'Single.cfg': 'INIT Init NEXT Next CONSTANT Regions = {"east"} CHECK_DEADLOCK FALSE',
  'Route.cfg': `INIT Init NEXT Next ${regions}`,
};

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

async function saveFailure(tree: SourceTree, binding: AnyRunningBinding): Promise<string> {
  const options = { checker: 'engine', save: tree.path('saved'), gaps: {} } as const;
  const { report } = await replayBinding(binding, options);
  return report.failures.flatMap((failure) => failure.saved ?? [])[0]!;
}

async function repeat(binding: AnyRunningBinding, traces: string[], gaps: GapPolicy = {}) {
  return (await replayBinding(binding, { traces, gaps })).report;
}

/** Returns a copy of a saved trace or schedule that states this order. */
function withOrder(
  tree: SourceTree,
  path: string,
  setOrder: string | undefined,
  members?: object,
): string {
  const { bisimChecksum: _, ...file } = JSON.parse(readFileSync(path, 'utf8'));
  const meta = file['#meta'];
  if (meta === undefined) file.setOrder = setOrder;
  else meta.bisim = JSON.stringify({ ...JSON.parse(meta.bisim), setOrder, members });
  const name = meta === undefined ? 'old.schedule.json' : 'old.itf.json';
  tree.write({ [name]: file });
  return tree.path(name);
}

const orderGaps = ({ gaps = [] }: { gaps?: readonly { id: string }[] | undefined }) =>
  gaps.filter(({ id }) => id === 'saved-in-another-order');

describe.each(Object.entries(subjects))('%s', (_, subject) => {
  it.each([0, 2])('at position %i recurs until it is fixed', async (position) => {
    const tree = new SourceTree(files);
    const saved = await saveFailure(tree, subject(tree, position));
    expect((await repeat(subject(tree, position), [saved])).verdict).toBe('violation');
    expect((await repeat(subject(tree, fixed), [saved])).verdict).toBe('ok');
  });
});

describe.each([
  { name: 'old.itf.json', subject: skippingDrain },
  { name: 'old.schedule.json', subject: racingDrain },
])('the stored file $name', ({ name, subject }) => {
  describe.each(['former', undefined])('with the order %s', (order) => {
    it('is a violation if it fails', async () => {
      const tree = new SourceTree(files);
      const traces = [withOrder(tree, await saveFailure(tree, subject(tree, 0)), order)];
      const report = await repeat(subject(tree, 0), traces);
      expect(report.verdict).toBe('violation');
      expect(orderGaps(report)).toEqual([]);
    });

    it('is inconclusive if it does not, until its gap is accepted', async () => {
      const tree = new SourceTree(files);
      const traces = [withOrder(tree, await saveFailure(tree, subject(tree, 0)), order)];
      const report = await repeat(subject(tree, fixed), traces);
      expect(report.verdict).toBe('unknown');
      expect(orderGaps(report)).toMatchObject([{ name }]);
      const accept = { [`saved-in-another-order:${name}`]: 'the bug uses no order' };
      expect((await repeat(subject(tree, fixed), traces, { strict: false, accept })).verdict).toBe(
        'ok',
      );
    });
  });

  it('passes once it is fixed, if it occurred in either order', async () => {
    const tree = new SourceTree(files);
    const traces = [withOrder(tree, await saveFailure(tree, subject(tree, 0)), 'either')];
    expect((await repeat(subject(tree, fixed), traces)).verdict).toBe('ok');
  });

  it('is refused if its order is damaged', async () => {
    const tree = new SourceTree(files);
    const traces = [withOrder(tree, await saveFailure(tree, subject(tree, 0)), 'Former')];
    await expect(repeat(subject(tree, fixed), traces)).rejects.toThrow('setOrder');
  });

  describe('as a waiver in the former order', () => {
    async function waive(position: number) {
      const tree = new SourceTree(files);
      const file = withOrder(tree, await saveFailure(tree, subject(tree, 0)), 'former');
      const binding = { ...subject(tree, position), waivers: { [file]: 'a known bug' } };
      return (await replayBinding(binding, { checker: 'engine', steps: 500, gaps: {} })).report;
    }

    it('excuses its bug', async () => {
      expect((await waive(0)).verdict).toBe('ok');
    });

    it('is inconclusive if its bug does not show', async () => {
      const report = await waive(fixed);
      expect(report.verdict).toBe('unknown');
      expect(orderGaps(report)).toMatchObject([{ name }]);
    });
  });
});

it.each([
  { cfg: 'Single.cfg', order: 'former' },
  { cfg: 'Sorted.cfg', order: undefined },
])(
  'passes a repaired trace of $cfg with the order $order, which is the sorted one',
  async ({ cfg, order }) => {
    const tree = new SourceTree(files);
    const drain = (position: number) => ({
      ...skippingDrain(tree, position),
      model: tree.path(cfg),
    });
    const traces = [withOrder(tree, await saveFailure(tree, drain(0)), order)];
    expect((await repeat(drain(0), traces)).verdict).toBe('violation');
    expect((await repeat(drain(fixed), traces)).verdict).toBe('ok');
  },
);

it.each([
  { constants: ['"central"', '"east"', '"west"'], verdict: 'ok' },
  { constants: ['"central"', '"west"', '"east"'], verdict: 'unknown' },
])(
  'gives $verdict for a repaired trace that records the order $constants',
  async ({ constants, verdict }) => {
    const tree = new SourceTree(files);
    const saved = await saveFailure(tree, skippingDrain(tree, 0));
    const traces = [withOrder(tree, saved, 'former', { constants, steps: [] })];
    expect((await repeat(skippingDrain(tree, fixed), traces)).verdict).toBe(verdict);
  },
);

it('passes a replay without races, although a waived race has the former order', async () => {
  const tree = new SourceTree(files);
  const broken = racingDrain(tree, 0);
  const waivers = { [withOrder(tree, await saveFailure(tree, broken), 'former')]: 'a known bug' };
  const options = { checker: 'engine', mode: 'tours', gaps: {} } as const;
  expect((await replayBinding({ ...broken, waivers }, options)).report.verdict).toBe('ok');
});
