/** Tests how `bisim fuzz` heals, delays, guides, waives and shrinks. */
import { describe, expect, it } from 'vitest';
import type { Cluster, NodeContext } from '../../../../conformance/checks/fuzz/cluster.ts';
import { ClusterRun } from '../../../../conformance/checks/fuzz/clusterRun.ts';
import { Pauses, Stalls } from '../../../../conformance/checks/fuzz/delays.ts';
import { fuzz } from '../../../../conformance/checks/fuzz/fuzz.ts';
import {
  abstractState,
  Guidance,
  type Prefix,
} from '../../../../conformance/checks/fuzz/guidance.ts';
import { LocalNodes, type AnyCluster } from '../../../../conformance/checks/fuzz/localNodes.ts';
import { Network } from '../../../../conformance/checks/fuzz/network.ts';
import type { Rules, View } from '../../../../conformance/checks/fuzz/rules.ts';
import { ModelUndecided } from '../../../../conformance/base/errors/modelUndecided.ts';
import { fuzzText } from '../../../../conformance/report/text/fuzzText.ts';
import type { FuzzReport } from '../../../../conformance/results/schemas/fuzzReport.ts';
import type { SavedSchedule } from '../../../../conformance/results/schemas/schedule.ts';
import { Random } from '../../../../conformance/base/runtime/random.ts';
import { SwarmScheduler } from '../../../../conformance/checks/fuzz/swarm.ts';
import { changeText } from '../../../../conformance/checks/fuzz/timeline.ts';

interface Counter {
  readonly context: NodeContext<number>;
  count: number;
}

const counter = {
  name: 'counter',
  start: (context: NodeContext<number>): Counter => ({ context, count: 0 }),
  receive: (): void => undefined,
  view: ({ count }: Counter): View => ({ count }),
};

const emptySchedule: SavedSchedule = { seed: 1, decisions: [] };

async function run(
  cluster: Cluster<Counter, number>,
  options: Omit<Parameters<typeof fuzz>[1], 'signal'>,
): Promise<FuzzReport> {
  const nodes = new LocalNodes(cluster as AnyCluster);
  try {
    return await fuzz(nodes, { ...options, signal: new AbortController().signal });
  } finally {
    await nodes.close();
  }
}

it('publishes a failure although the nodes are stopped while it is being shrunk', async () => {
  const stop = new AbortController();
  let hasFailed = false;
  const explode = (): never => {
    hasFailed = true;
    throw new Error('boom');
  };
  const nodes = new LocalNodes({ ...counter, timers: { explode } });
  const request = nodes.request.bind(nodes);
  nodes.request = (next) => {
    if (!hasFailed) return request(next);
    stop.abort();
    throw new ModelUndecided('interrupted');
  };
  let report: Awaited<ReturnType<typeof fuzz>> | undefined;
  await fuzz(nodes, { signal: stop.signal, onFailure: (found) => (report = found) }).finally(() =>
    nodes.close(),
  );
  expect(report).toMatchObject({ verdict: 'violation', failure: { name: 'crash' } });
  expect(fuzzText(report!)).toContain('stopped before it could show the messages');
});

it('announces a failure before it shrinks it', async () => {
  const texts: string[] = [];
  const explode = (): never => {
    texts.push('boom');
    throw new Error('boom');
  };
  await run({ ...counter, timers: { explode } }, { onProgress: (text) => texts.push(text) });
  const notice = 'found a failure of crash; shrinking its schedule';
  expect(texts.slice(0, 3)).toEqual(['boom', notice, 'boom']);
});

it('shows the part of a long value that an event has changed', () => {
  const log = Array.from({ length: 30 }, (_, i) => 100 + i);
  expect(changeText([1, 2], [1])).toBe('[1,2]');
  expect(changeText(log.with(28, 7), log)).toBe('[… 28 unchanged, 7,129]');
  expect(changeText(log.slice(0, 20), log)).toBe('[… the first 20 of 30]');
  expect(changeText({ term: 2, log }, { term: 1, log })).toBe('{…, "term":2}');
});

describe('healing', () => {
  /** Node b catches up after this many ticks without a timeout, and shows nothing until then. */
  const slowRepair = (ticks: number): Cluster<Counter, number> => ({
    ...counter,
    nodes: 2,
    timers: { tick: (node) => (node.count += 1) },
    timeouts: { election: (node) => node.count < ticks && (node.count = 0) },
    view: ({ context, count }) => ({ commit: context.name === 'a' || count >= ticks ? 1 : 0 }),
  });

  it('waits for a slow repair that every timeout restarts', { tags: 'slow' }, async () => {
    const report = await run(slowRepair(40), { steps: 2_000, depth: 10 });
    expect(report).toMatchObject({ verdict: 'ok', checked: ['progress'] });
  });

  it('reports a repair that never ends', async () => {
    const { failure } = await run(slowRepair(Infinity), { steps: 2_000, depth: 10 });
    expect(failure).toMatchObject({ name: 'progress', events: 0 });
  });

  it('waits for only 12 rounds if progress is waived', async () => {
    const options = { schedules: [emptySchedule], waivers: { progress: 'known' } };
    const { waivers, eventCounts } = await run(slowRepair(40), options);
    expect(waivers).toMatchObject([{ name: 'progress', runs: 1 }]);
    expect(eventCounts['timer tick']).toBe(2 * 12);
  });

  it('checks that the nodes repeat, even if a waived failure ends every run', async () => {
    let starts = 0;
    const start = (context: NodeContext<number>): Counter => ({ context, count: (starts += 1) });
    const cluster = { ...counter, start, converge: ['count'] };
    const report = await run(cluster, { steps: 50, depth: 5, waivers: { progress: 'known' } });
    expect(report.waivers).toMatchObject([{ name: 'progress', runs: report.runs }]);
    expect(report.gaps).toContainEqual(expect.objectContaining({ id: 'unrepeatable-runs' }));
  });
});

describe('shrinking', () => {
  it('removes a message together with its delivery, however far apart they are', async () => {
    const cluster: Cluster<Counter, number> = {
      ...counter,
      nodes: 2,
      network: { order: 'fifo', loss: false, partitions: false },
      timers: {
        noise: ({ context }) => context.send('b', 0),
        bad: ({ context }) => context.send('b', 1),
      },
      receive(node, _from, message) {
        // Only an even number of earlier messages fails, so no single delivery can be removed.
        if (message === 1 && node.count % 2 === 0) throw new Error('bad message');
        node.count += 1;
      },
    };
    const sends = Array<string>(12).fill('timer noise at a');
    const deliveries = Array<string>(13).fill('deliver a to b');
    const decisions = [...sends, 'timer bad at a', ...deliveries].map((take) => ({ take }));
    const { failure } = await run(cluster, { schedules: [{ seed: 1, decisions }] });
    expect(failure).toMatchObject({ name: 'crash', foundEvents: 26, events: 2 });
  });

  it('leaves unnecessary messages in transit, and saves a schedule that overtakes them', async () => {
    const cluster: Cluster<Counter, number> = {
      ...counter,
      nodes: 2,
      timers: { burst: ({ context }) => [0, 0, 0, 0, 0, 0, 1].map((n) => context.send('b', n)) },
      receive(_node, _from, message) {
        if (message === 1) throw new Error('bad message');
      },
    };
    const takes = ['timer burst at a', ...Array<string>(7).fill('deliver a to b')];
    const decisions = takes.map((take) => ({ take }));
    const { schedule } = (await run(cluster, { schedules: [{ seed: 1, decisions }] })).failure!;
    const shrunk = [{ take: 'timer burst at a' }, { take: 'deliver a to b #7' }];
    expect(schedule.decisions).toEqual(shrunk);
    const { failure } = await run(cluster, { schedules: [{ seed: 1, decisions: shrunk }] });
    expect(failure).toMatchObject({ name: 'crash', foundEvents: 2 });
  });
});

describe('long delays', () => {
  /** Every node pings both others at each tick. Returns the steps of a run, as their IDs. */
  async function stepsUnder(Kind: typeof Pauses | typeof Stalls, seed: number): Promise<string[]> {
    const cluster: Cluster<Counter, number> = {
      ...counter,
      network: { order: 'fifo', loss: false, partitions: false },
      timers: {
        tick(node) {
          node.count += 1;
          for (const peer of node.context.peers) node.context.send(peer, 0);
        },
      },
    };
    const nodes = new LocalNodes(cluster as AnyCluster);
    const network = new Network(nodes.description);
    const clusterRun = new ClusterRun({ nodes, network, rules: undefined, waivers: new Set() }, 1);
    const random = new Random(seed);
    const delays = new Kind(random, clusterRun);
    try {
      await clusterRun.start();
      const swarm = new SwarmScheduler(random, seed, 2_000, [1]);
      await clusterRun.follow(swarm, [], (choices) => delays.allowed(choices));
    } finally {
      await nodes.close();
    }
    return clusterRun.decisions.map(({ take }) => take);
  }

  it.each([1, 2, 3])('pause a node, which resumes with its timers (seed %i)', async (seed) => {
    const hosts = (await stepsUnder(Pauses, seed)).map((step) =>
      step.startsWith('timer') ? step.at(-1)!.toUpperCase() : step.at(-1),
    );
    expect(hosts.join('')).toMatch(/[^aA]{120}AA|[^bB]{120}BB|[^cC]{120}CC/);
  });

  it.each([1, 2, 3])(
    'deliver a backlog just after its receiver changes (seed %i)',
    async (seed) => {
      const steps = await stepsUnder(Stalls, seed);
      expect(steps.join()).toMatch(/timer tick at (\w),(deliver \w to \1,)\2{9}/);
    },
  );
});

describe('a failure that follows a waived one', () => {
  /** Known and Effect fail together in the first `affectedRuns` runs, and Other fails after that. */
  function rulesAfter(affectedRuns: number): () => Promise<Rules> {
    let runs = 0;
    const rules: Rules = {
      name: 'fake',
      names: ['Known', 'Effect', 'Other'],
      skipped: [],
      initialOnly: [],
      skippedGoals: [],
      fields: ['count'],
      readsAcknowledged: false,
      unused: [],
      goals: new Map(),
      start() {
        runs += 1;
        return [];
      },
      step: () =>
        (runs <= affectedRuns ? ['Known', 'Effect'] : ['Other']).map((rule) => ({ rule })),
    };
    return () => Promise.resolve(rules);
  }
  const cluster = { ...counter, timers: { tick: (node: Counter) => (node.count += 1) } };
  const options = { steps: 500, waivers: { Known: 'known' } };

  it('does not hide an independent failure, however late that comes', async () => {
    const { failure } = await run(cluster, { ...options, loadRules: rulesAfter(300) });
    expect(failure).toMatchObject({ name: 'Other', notes: [] });
  });

  it('is reported, with a note, if there is no other', async () => {
    const { failure } = await run(cluster, { ...options, loadRules: rulesAfter(Infinity) });
    expect(failure?.name).toBe('Effect');
    expect(failure?.notes.join()).toContain('follows a waived failure of Known');
  });
});

describe('guidance', () => {
  it('distinguishes the direction of a change, but neither its size nor the node', () => {
    const state = (node: string, from: number, to: number): number =>
      abstractState(node, { last: from }, new Map([[node, { last: to, vote: node }]]));
    expect(state('a', 1, 2)).toBe(state('b', 5, 9));
    expect(state('a', 1, 2)).not.toBe(state('a', 3, 2));
  });

  it('prefers the shortest schedule to the rarest state', () => {
    const guidance = new Guidance(new Random(1));
    const prefix = (seed: number): Prefix => ({
      seed,
      mixSeed: 0,
      decisions: [{ take: 'x' }, { take: 'y' }],
    });
    for (let i = 0; i < 1_000; i += 1) guidance.record(prefix(1), new Map([[1, 1]]));
    guidance.record(prefix(2), new Map([[2, 2]]));
    guidance.record(prefix(3), new Map([[2, 1]]));
    expect(Array.from({ length: 5 }, () => guidance.pick()?.seed)).toEqual([3, 3, 3, 3, 3]);
  });
});
