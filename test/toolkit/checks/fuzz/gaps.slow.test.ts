/** A cluster whose description keeps a judge from looking does not pass without a gap. */
import { afterAll, describe, expect, it } from 'vitest';
import {
  fuzzCluster,
  type FuzzClusterOptions,
} from '../../../../conformance/checks/fuzz/fuzzCluster.ts';
import { fuzzOutcome } from '../../../../conformance/report/outcomes/fuzzOutcome.ts';
import type { FuzzReport } from '../../../../conformance/results/schemas/fuzzReport.ts';
import { hasJava } from '../../tlcPresent.ts';
import { ToyProject } from '../../toyProject.ts';
import { primaryBackup, type Replica, type ToyCluster } from './toyClusters.ts';

function without(key: keyof ToyCluster): ToyCluster {
  const cluster = primaryBackup();
  Reflect.deleteProperty(cluster, key);
  return cluster;
}
const withoutReads = without('read');

const run = (cluster: ToyCluster, options: FuzzClusterOptions = {}): Promise<FuzzReport> =>
  fuzzCluster({ cluster }, { steps: 1_000, depth: 60, gaps: {}, ...options });
const withFields = (fields: Partial<ToyCluster>): ToyCluster => ({ ...primaryBackup(), ...fields });
const keysOf = ({ gaps = [] }: FuzzReport): string[] =>
  gaps.map(({ id, name }) => (name === undefined ? id : `${id}:${name}`));
const misnamedView = ({ applied }: Replica): Record<string, unknown> => ({ values: applied });

class BufferedStore {
  readonly buffer: number[] = [];
}

function withSharedCounter(): ToyCluster {
  let shared = { beats: 0 };
  const cluster = primaryBackup();
  return {
    ...cluster,
    restarts: false,
    start(context) {
      if (context.name === 'a') shared = { beats: 0 };
      return cluster.start(context);
    },
    timers: { ...cluster.timers, count: () => (shared.beats += 1) },
    view: ({ applied }) => ({ applied, ...shared }),
  };
}

it.each<[string, string, ToyCluster]>([
  ['reads are never answered', 'nothing-checked:read', withFields({ read: () => true })],
  ['reads always fail', 'nothing-checked:read', withFields({ read: (_, to) => to.fail() })],
  ['reads never apply', 'nothing-checked:read', withFields({ read: () => false })],
  ['the view is misnamed', 'nothing-checked:write', { ...withoutReads, view: misnamedView }],
  [
    'the view is constant',
    'nothing-checked:write',
    { ...withoutReads, view: () => ({ commit: 0 }) },
  ],
])('is inconclusive if %s', async (_, key, cluster) => {
  const report = await run(cluster);
  expect([fuzzOutcome(report).exitCode, keysOf(report)[0]]).toEqual([4, key]);
});

it.each<[string, ToyCluster]>([
  ['no-rules', withFields({ view: ({ applied }) => ({ applied, size: applied.length }) })],
  ['event-never-happened:restart', without('restarts')],
  ['event-never-happened:restart', withFields({ restarts: false })],
  [
    'no-rules:applied',
    withFields({ view: ({ applied }) => ({ applied, leader: 'a' }), converge: ['leader'] }),
  ],
  ['event-never-happened:fault compact', withFields({ faults: { compact: () => () => true } })],
  ['event-never-happened:time', withFields({ tickMs: 100 })],
  [
    'incomplete-view:order',
    withFields({ view: ({ applied }) => ({ applied: applied.toSorted((a, b) => a - b) }) }),
  ],
  [
    'shared-state:message',
    withFields({
      timers: {
        heartbeat({ context, applied }) {
          const list: number[] = [];
          for (const peer of context.peers) context.send(peer, list);
          list.push(...applied);
        },
      },
    }),
  ],
  ['shared-state:view', withSharedCounter()],
  [
    'suspect-input:store',
    withFields({
      faults: {
        buffer({ context: { disk } }) {
          if (!disk.has('store')) disk.set('store', new BufferedStore());
          (disk.get('store') as BufferedStore).buffer.push(1);
        },
      },
    }),
  ],
  ['no-rules:convergence', withFields({ view: misnamedView })],
  ['no-rules:linearizability', without('write')],
  [
    'no-rules:linearizability',
    { ...withoutReads, view: ({ applied }) => ({ applied: applied.join() }) },
  ],
  ['incomplete-view:commit', withFields({ view: () => ({ commit: 0 }) })],
  ['event-never-happened:fault compact', withFields({ faults: { compact: () => false } })],
  ['event-never-happened:reconnect', withFields({ reconnect: () => undefined })],
  ['unfired-timers', withFields({ faults: { wait: () => setTimeout(() => undefined, 500) } })],
  [
    'silent-node:b',
    withFields({
      read: ({ context, applied }, to) =>
        context.name === 'b' || (context.name === 'a' && to.ok(applied)),
    }),
  ],
  [
    'shared-state:stop',
    withFields({ stop: ({ context, applied }) => context.disk.set('copy', applied) }),
  ],
  [
    'shared-state:node',
    withFields({ faults: { save: (node) => node.context.disk.set('node', node) } }),
  ],
  [
    'shared-state:notes',
    withFields({
      faults: {
        note({ context: { disk } }) {
          const notes: number[] = [];
          disk.set('notes', notes);
          notes.push(1);
        },
      },
    }),
  ],
  [
    'excused-result:write',
    withFields({
      write: (node, value, reply) =>
        primaryBackup().write!(node, value, { ...reply, ok: () => [reply.ok(), reply.fail()] }),
    }),
  ],
])('reports the gap %s', async (key, cluster) => {
  const report = await run(cluster);
  const blocks = /^(shared-state|excused-result)/.test(key);
  expect(report.verdict).toBe(blocks ? 'unknown' : 'ok');
  expect(keysOf(report)).toContain(key);
});

it('checks each answer to a read, since a client may get any of them', async () => {
  const cluster = withFields({
    read: ({ context, applied }, reply) =>
      context.name === 'a' && [applied, []].forEach((list) => reply.ok(list)),
  });
  expect((await run(cluster)).failure).toMatchObject({ kind: 'history' });
});

it('counts an effect that shows only after a restart', async () => {
  const cluster = withFields({
    faults: { flush: ({ context, applied }) => void context.disk.set('list', applied) },
  });
  expect(keysOf(await run(cluster))).toEqual([]);
});

it('reports a crash in a run that only probes an event', async () => {
  const cluster = primaryBackup();
  const lastEvents: string[] = [];
  const fragile = withFields({
    start(context) {
      lastEvents.push(context.disk.has('used') ? context.name : 'start');
      context.disk.set('used', true);
      // A probe ends by restarting the nodes in turn, and each event is followed by a view.
      if (lastEvents.slice(-5).join() === 'a,view,b,view,c') throw new Error('all nodes were down');
      return cluster.start(context);
    },
    view: (node) => (lastEvents.push('view'), cluster.view(node)),
  });
  expect((await run(fragile, { steps: 300 })).verdict).toBe('ok');
  const { failure } = await run({ ...fragile, faults: { idle: () => true } }, { steps: 300 });
  expect(failure?.kind).toBe('crash');
});

it('blames the adapter for a read that is answered with a promise', async () => {
  const cluster = withFields({ read: (_, reply) => reply.ok(Promise.resolve([]) as never) });
  await expect(run(cluster)).rejects.toMatchObject({ name: 'UsageError' });
});

it("applies the project's policy", { tags: 'full' }, async () => {
  const cluster = withFields({ reconnect: () => undefined });
  const strict = await run(cluster, { gaps: { strict: true } });
  expect(fuzzOutcome(strict).exitCode).toBe(4);
  const accept = { 'event-never-happened:reconnect': 'shared with a cluster over TCP' };
  const accepting = await run(cluster, { gaps: { strict: true, accept } });
  expect([accepting.verdict, fuzzOutcome(accepting).exitCode]).toEqual(['ok', 0]);
});

it('checks the history of a run that a waived crash ends', async () => {
  const cluster = withFields({
    read({ context, applied }, reply) {
      if (context.name !== 'a') return false;
      reply.ok(applied.length === 2 ? [] : applied);
      if (applied.length === 2) throw new Error('known');
      return true;
    },
  });
  const report = await run(cluster, { waivers: { crash: 'known' } });
  expect(report.failure).toMatchObject({ name: 'linearizability', events: 3 });
  expect(keysOf(report)).toEqual(['waived-failure:crash', 'waived-failure:crash']);
});

it('counts the events of a saved schedule that no longer apply', async () => {
  const decisions = ['write at a', 'write at b', 'read at b'].map((take) => ({ take }));
  const traces = [{ schema: 'bisim.schedule.1', seed: 1, decisions }];
  expect(await run(primaryBackup(), { traces })).toMatchObject({
    verdict: 'ok',
    gaps: [{ id: 'inapplicable-event', count: 2 }],
  });
});

describe.skipIf(!hasJava)("a user's rules", () => {
  const toy = new ToyProject({
    'Own.tla': String.raw`---- MODULE Own ----
EXTENDS ClusterRules
Size == Len(node["a"].applied)
Ahead == \A n \in Nodes : Len(node[n].applied) <= Size
Grows == [][Size' >= Size]_node
Open == \A n \in Nodes : ~node[n].closed
Forgotten == Size < 2
Misplaced == Size < 3
====`,
    'Own.cfg': 'INVARIANTS Ahead Open PROPERTIES Grows Misplaced',
    'Idle.tla': String.raw`---- MODULE Idle ----
EXTENDS ClusterRules
Unprimed == [][Len(node["a"].applied) >= Len(node["a"].applied)]_node
Timed == [][Len(node'["a"].applied) >= Len(node["a"].applied)]_now
Single == Cardinality({n \in Nodes : node[n].mode = "busy"}) <= 1
Healthy == \A n \in Nodes : node[n].mode # "broken"
GoalBusy == node["a"].mode = "Busy"
====`,
    'Idle.cfg': 'INVARIANTS Single Healthy PROPERTIES Unprimed Timed',
  });
  afterAll(() => toy.remove());

  it('have gaps for a misplaced and an unlisted rule, and a constant field', async () => {
    const cluster = withFields({ view: ({ applied }) => ({ applied, closed: false }) });
    const report = await run(cluster, { from: toy.root, rules: './Own.tla' });
    expect(keysOf(report)).toEqual([
      'initial-states-only:Misplaced',
      'ineffective-formula:Forgotten',
      'incomplete-view:closed',
    ]);
  });

  it('block if the view lacks a field that one of them reads', async () => {
    const report = await run(primaryBackup(), { from: toy.root, rules: './Own.tla' });
    expect(report.gaps).toContainEqual(
      expect.objectContaining({ id: 'unchecked-property', name: 'Open', isFatal: true }),
    );
  });

  it('have gaps if they cannot fail', async () => {
    const cluster = withFields({
      view: ({ applied }) => ({ applied, mode: applied.length > 0 ? 'Busy' : 'Idle' }),
    });
    expect(keysOf(await run(cluster, { from: toy.root, rules: './Idle.tla' }))).toEqual([
      'ineffective-formula:Unprimed',
      'ineffective-formula:Timed',
      'ineffective-formula:Single',
    ]);
  });
});
