/** Progress as an operator means it, crashes between persisting and sending, and runs that do not repeat. */
import { resolve } from 'node:path';
import { describe, expect, it } from 'vitest';
import { cacheFolder } from '../../../../conformance/base/cache/cacheFolder.ts';
import { loadModule } from '../../../../conformance/base/userCode/loadModule.ts';
import type { ClientReply, Cluster } from '../../../../conformance/checks/fuzz/cluster.ts';
import {
  concludeReport,
  fuzz,
  type FuzzOptions,
} from '../../../../conformance/checks/fuzz/fuzz.ts';
import { LocalNodes, type AnyCluster } from '../../../../conformance/checks/fuzz/localNodes.ts';
import { isTolerable } from '../../../../conformance/checks/fuzz/outages.ts';
import type { View } from '../../../../conformance/checks/fuzz/rules.ts';
import type { FuzzReport } from '../../../../conformance/results/schemas/fuzzReport.ts';
import { hasJava } from '../../tlcPresent.ts';
import { load } from './scriptedRuns.ts';
import { primaryBackup, stream, type ToyCluster } from './toyClusters.ts';
import { isLong } from '../../../tier.ts';

interface Message {
  readonly type: string;
  readonly term: number;
  readonly log: readonly unknown[];
  readonly commit: number;
}

interface Replica {
  receive(from: string, message: Message): void;
  view(): View;
}

type Raft = Cluster<Replica, Message>;

/** The small Raft of `bisim init --fuzz`. The tests plant their bugs around it. */
const { cluster: undeclared } = (await loadModule(
  resolve('conformance/templates/cluster/typescript/cluster.ts'),
  { cacheFolder: cacheFolder('transpiled') },
)) as { cluster: Raft };
/** Most tests load no rules, which would otherwise declare this. */
const template: Raft = { ...undeclared, tolerates: 1 };

async function run(
  cluster: object,
  decisions?: readonly string[],
  loadRules?: FuzzOptions['loadRules'],
): Promise<FuzzReport> {
  const nodes = new LocalNodes(cluster as AnyCluster);
  const schedules = decisions && [{ seed: 1, decisions: decisions.map((take) => ({ take })) }];
  const { signal } = new AbortController();
  return fuzz(nodes, {
    steps: isLong ? 1_500 : 800,
    depth: 40,
    schedules,
    loadRules,
    signal,
  }).finally(() => nodes.close());
}

const takesOf = ({ failure }: FuzzReport): string[] =>
  failure!.schedule.decisions.map(({ take }) => take);
const gapOf = ({ gaps }: FuzzReport, id: string): unknown => gaps!.find((each) => each.id === id);

/** A leader counts an acknowledgement only once both followers have sent one for that log. */
function needsEveryNode(): Raft {
  const copies = new WeakMap<Replica, Map<string, string>>();
  return {
    ...template,
    receive(node, from, message) {
      if (message.type !== 'stored') return node.receive(from, message);
      const stored = copies.get(node) ?? new Map<string, string>();
      copies.set(node, stored.set(from, `${message.term} ${message.log.length}`));
      if (stored.size === 2 && new Set(stored.values()).size === 1) node.receive(from, message);
    },
  };
}

/** After one unanswered append, a follower gets only empty heartbeats for the rest of the term. */
function neverResends(): Raft {
  const unanswered = new WeakMap<Replica, Map<string, number>>();
  return {
    ...template,
    start(context) {
      const terms = new Map<string, number>();
      const send = (to: string, message: Message): void => {
        const isPaused = message.type === 'append' && terms.get(to) === message.term;
        if (message.type === 'append') terms.set(to, message.term);
        context.send(to, isPaused ? { ...message, type: 'grant', term: 0 } : message);
      };
      const node = template.start({ ...context, send });
      unanswered.set(node, terms);
      return node;
    },
    receive(node, from, message) {
      if (message.type === 'stored') unanswered.get(node)!.delete(from);
      node.receive(from, message);
    },
  };
}

const leads = (node: Replica): boolean => node.view()['role'] === 'leader';

describe('a majority', () => {
  it('that serves while any one node is down passes', async () => {
    const report = await run(template);
    expect(report.verdict).toBe('ok');
    expect(report.eventCounts['outage']).toBeGreaterThan(1);
    expect(gapOf(report, 'event-never-happened')).toBeUndefined();
  });

  it('that needs every node fails, with the node that is down', { tags: 'full' }, async () => {
    const report = await run(needsEveryNode());
    expect(report.failure?.summary).toMatch(/^with \w down, the other nodes still acknowledge no/);
    expect(takesOf(report)).toEqual([expect.stringMatching(/^take down \w$/)]);
  });

  it('may declare that, which the result lists', async () => {
    const report = await run({ ...needsEveryNode(), tolerates: 0 });
    expect(report.verdict).toBe('ok');
    expect(gapOf(report, 'weaker-progress')).toMatchObject({ name: 'tolerates' });
  });

  it('is all that an outage leaves, so a larger promise is a gap', async () => {
    const report = await run({ ...template, nodes: 2, tolerates: 1 });
    expect(gapOf(report, 'event-never-happened')).toMatchObject({ name: 'tolerates' });
  });

  it(
    'must serve reads if it declares a tolerance, although it has no elections',
    { tags: 'full' },
    async () => {
      const primary = primaryBackup();
      const cluster = { ...primary, tolerates: 1, read: () => true };
      expect((await run(cluster, ['take down c'])).failure?.summary).toContain('serve no read');
    },
  );

  it('has no outage in a saved schedule that names none', async () => {
    expect((await run(needsEveryNode(), ['timeout election at a'])).verdict).toBe('ok');
  });

  it.each<[string, View, boolean]>([
    ['the same voters', { voters: ['a', 'b', 'c'] }, true],
    ['no configuration', { voters: [] }, true],
    ['learners that leave too few voters', { learners: ['c', 'd'] }, false],
    ['older voters that need it', { voters: ['a', 'd'] }, false],
    ['an old half that needs it', { voters: ['b', 'c', 'd'], outgoingVoters: ['a', 'b'] }, false],
    ['only witnesses besides it', { voters: ['a', 'b', 'c'], witnesses: ['b', 'c'] }, false],
  ])('can spare a node if another holds %s: %j is %s', (_, view, expected) => {
    const usual = { voters: ['a', 'b', 'c'] };
    const views = new Map(Object.entries({ a: usual, b: usual, c: usual, d: view }));
    expect(isTolerable(['a'], views)).toBe(expected);
  });
});

describe('a follower that hears its leader', () => {
  it('must catch up without an election', { tags: 'full' }, async () => {
    const { failure } = await run({ ...neverResends(), tolerates: 0 });
    expect(failure?.summary).toMatch(
      /still (do not agree on applied \(behind|acknowledge no write)/,
    );
    expect(failure?.details).toContain('needsElections');
  });

  it('may wait for one, if the cluster declares that', async () => {
    const report = await run({ ...neverResends(), needsElections: true });
    expect(report.verdict).toBe('ok');
    expect(gapOf(report, 'weaker-progress')).toMatchObject({ name: 'needsElections' });
  });

  it('must catch up after an outage', async () => {
    const receive: Raft['receive'] = (node, from, message) => {
      const known = (node.view()['log'] as unknown[]).length;
      if (message.type === 'append' && message.commit > known + 1) return;
      node.receive(from, message);
    };
    const { failure } = await run({ ...template, receive }, ['take down c']);
    expect(failure?.summary).toMatch(/^after c came back, .* applied \(behind: c\).*; [ab] leads$/);
  });

  it('must answer the reads that it accepts', { tags: 'full' }, async () => {
    const read = (node: Replica, reply: ClientReply): unknown =>
      !leads(node) || reply.ok(node.view()['applied'] as number[]);
    const { failure } = await run({ ...template, read }, []);
    expect(failure?.summary).toContain('leave the reads at b, c unanswered');
    expect(failure?.details).toContain('must return false');
    const none = await run({ ...template, read: () => true }, []);
    expect(none.failure?.summary).toContain('still serve no read');
  });
});

describe('an undeclared promise', () => {
  const runUndeclared: typeof run = (cluster, ...rest) =>
    run({ ...cluster, tolerates: undefined }, ...rest);
  const read: Raft['read'] = (node, reply) =>
    !leads(node) || reply.ok(node.view()['applied'] as number[]);

  it.each<[string, object, string[]?]>([
    ['outage', needsEveryNode()],
    ['repair', neverResends()],
    ['answers', { ...template, read }, []],
    ['reads', { ...template, read: () => true }, []],
  ])('makes the search inconclusive: %s', { tags: 'full' }, async (name, cluster, decisions) => {
    const report = await runUndeclared(cluster, decisions);
    expect(report.verdict).toBe('unknown');
    const gaps = report.gaps!.filter(({ id }) => id === 'undeclared-progress');
    expect(gaps.map((each) => each.name)).toContain(name);
    expect(concludeReport({ ...report, gaps }).verdict).toBe('unknown');
  });

  it.skipIf(!hasJava)('is declared by the rules of a log only if it has ballots', async () => {
    expect((await load('log', 'decided applied')).isConsensus).toBe(false);
    expect((await load('log', 'decided applied promised')).isConsensus).toBe(true);
  });

  it('takes nothing from the budget of the search', { tags: 'full' }, async () => {
    const declared = await run({ ...needsEveryNode(), tolerates: 0 });
    const { runs, eventCounts } = await runUndeclared(needsEveryNode());
    expect(runs).toBeGreaterThan(declared.runs / 2);
    expect(eventCounts['outage']).toBeLessThanOrEqual(2);
  });

  it('is left to later runs if an outage has already failed', async () => {
    const namesIn = async (decisions?: string[]): Promise<unknown[]> =>
      (await runUndeclared({ ...template, read: () => true }, decisions))
        .gaps!.filter(({ id }) => id === 'undeclared-progress')
        .map(({ name }) => name);
    expect(await namesIn(['take down c'])).toEqual(['outage']);
    expect(await namesIn()).toContain('reads');
  });

  it(
    'does not excuse nodes that are stuck although all are up and may time out',
    { tags: 'full' },
    async () => {
      const { failure } = await runUndeclared({ ...template, write: () => true }, ['take down c']);
      expect(failure?.summary).toContain('still acknowledge no write');
    },
  );

  it.skipIf(!hasJava)(
    'is declared by the rules of a consensus protocol, except for answers',
    async () => {
      const raft: FuzzOptions['loadRules'] = (fields) => load('raft', fields.join(' '));
      expect((await runUndeclared(needsEveryNode(), ['take down c'], raft)).failure?.name).toBe(
        'progress',
      );
      expect((await runUndeclared({ ...template, read }, [], raft)).verdict).toBe('unknown');
    },
    60_000,
  );
});

it('demands that the calls which a view counts as open return', async () => {
  const withOpenCalls = (openCalls: (node: Replica) => number): Raft => ({
    ...template,
    view: (node) => ({ ...node.view(), openCalls: openCalls(node) }),
  });
  const uncommitted = (node: Replica): number =>
    (node.view()['log'] as unknown[]).length - (node.view()['commit'] as number);
  expect((await run(withOpenCalls(uncommitted), [])).verdict).toBe('ok');
  const { failure } = await run(
    withOpenCalls((node) => Number(leads(node))),
    [],
  );
  expect(failure?.summary).toMatch(/still have open calls at \w after/);
});

describe('aimed faults', () => {
  const five = { ...template, nodes: 5, tolerates: 2 };

  it('lose and duplicate nothing on a network that does not', async () => {
    const network = { loss: false, duplication: false };
    const { verdict, eventCounts } = await run({ ...five, network });
    expect(verdict).toBe('ok');
    expect(Object.keys(eventCounts).filter((kind) => /drop|duplicate/.test(kind))).toEqual([]);
  });

  it(
    'strand a leader with a follower, and read there after its successor has written',
    { tags: 'full', timeout: 60_000 },
    async () => {
      const replicas = new Map<string, Replica>();
      const start: Raft['start'] = (context) =>
        replicas.set(context.name, template.start(context)).get(context.name)!;
      // The leader is content with one follower, where it needs two.
      const read = (node: Replica, reply: ClientReply): unknown => {
        const { term, log, commit, applied } = node.view();
        const isSettled = leads(node) && commit === (log as unknown[]).length;
        const inTerm = [...replicas.values()].filter((each) => each.view()['term'] === term);
        return isSettled && inTerm.length >= 2 && reply.ok(applied as number[]);
      };
      const nodes = new LocalNodes({ ...five, start, read } as AnyCluster);
      const { signal } = new AbortController();
      const { failure } = await fuzz(nodes, { steps: 20_000, signal }).finally(() => nodes.close());
      expect(failure?.name).toBe('linearizability');
    },
  );
});

describe('members', () => {
  /** The nodes d and e copy the log of the others, and take no part in anything else. */
  function withLearners(viewOf: (view: View, isLearner: boolean) => View): object {
    const learners = new WeakSet<Replica>();
    return {
      ...template,
      nodes: 5,
      tolerates: 2,
      start(context) {
        const isLearner = context.name > 'c';
        const send: typeof context.send = (to, message) => {
          if (isLearner) return;
          context.send(to, message);
          if (message.type === 'append') for (const each of 'de') context.send(each, message);
        };
        const peers = context.peers.filter((peer) => peer <= 'c');
        const node = template.start({ ...context, peers, send });
        if (isLearner) learners.add(node);
        return node;
      },
      timeouts: {
        election: (node) => !learners.has(node) && template.timeouts!['election']!(node),
      },
      view: (node) => viewOf(node.view(), learners.has(node)),
    } satisfies Raft;
  }

  it.each<[string, (view: View, isLearner: boolean) => View]>([
    ['a list', (view) => ({ ...view, learners: ['d', 'e'] })],
    ['their role', (view, isLearner) => (isLearner ? { ...view, role: 'Learner' } : view)],
  ])('that only %s shows to be learners count toward no majority', async (_, viewOf) => {
    expect((await run(withLearners(viewOf), ['take down a, b'])).verdict).toBe('ok');
  });

  it('that are stranded in a higher term excuse only themselves', { tags: 'full' }, async () => {
    const withStranded = (others: View): object =>
      withLearners((view, isLearner) => ({
        ...view,
        learners: ['d', 'e'],
        ...(isLearner ? { term: 99, applied: [] } : view['role'] === 'follower' && others),
      }));
    const excused = await run(withStranded({}), []);
    expect(excused.failure).toBeUndefined();
    expect(gapOf(excused, 'excused-stall')).toBeDefined();
    const { failure } = await run(withStranded({ applied: [] }), []);
    expect(failure?.summary).toContain('(behind: b, c)');
  });

  it('must be listed if a learner changes its role', async () => {
    const promoted = withLearners((view, isLearner) =>
      isLearner && view['term'] === 0 ? { ...view, role: 'learner' } : view,
    );
    await expect(run(promoted, [])).rejects.toThrow(/node [de] started as a learner/);
  });

  it('that no view names are a gap', async () => {
    const { gaps } = await run(withLearners((view) => ({ ...view, voters: ['a', 'b', 'c'] })));
    const unjudged = gaps!.filter(({ id }) => id === 'incomplete-view');
    expect(unjudged.map(({ name }) => name)).toEqual(['d', 'e']);
  });

  it('whose changes no view shows are a gap', async () => {
    const report = await run({ ...template, changes: { add: () => true } });
    expect(gapOf(report, 'incomplete-view')).toMatchObject({ name: 'changes' });
  });

  it.skipIf(!hasJava)(
    'that may change need a configIndex that varies',
    { tags: 'full', timeout: 60_000 },
    async () => {
      const view = (node: Replica): View => ({
        ...node.view(),
        voters: [...'abc'],
        configIndex: 0,
      });
      const report = await run({ ...template, view }, undefined, (fields) =>
        load('raft', fields.join(' '), { hasChanges: true }),
      );
      expect(gapOf(report, 'incomplete-view')).toMatchObject({ name: 'configIndex' });
    },
  );

  it('that stall with an excuse in most runs are no pass', async () => {
    const stuck = withLearners((view, isLearner) => ({
      ...view,
      learners: ['d', 'e'],
      ...(isLearner && { term: 1_000, applied: [] }),
    }));
    const report = await run(stuck);
    expect(report.verdict).toBe('unknown');
    expect(gapOf(report, 'nothing-checked')).toBeDefined();
  });
});

it('demands a new leader of an election without clients', async () => {
  const { write: _, ...election } = template;
  const receive: Raft['receive'] = (node, from, message) => {
    if (message.type !== 'grant' || from === 'a') node.receive(from, message);
  };
  const elected = ['timeout election at b', 'deliver b to a', 'deliver a to b', 'restart at b'];
  const { failure } = await run({ ...election, receive }, [...elected, 'take down a']);
  expect(failure?.summary).toMatch(/^with a down, the other nodes still have no leader/);
});

it('crashes a node between persisting and sending, although the network loses nothing', async () => {
  const sendsOnce = stream('unordered', false);
  const cluster: ToyCluster = {
    ...sendsOnce,
    restarts: true,
    start: (context) => ({ context, applied: [...((context.disk.get('list') ?? []) as number[])] }),
    receive(node, _from, values) {
      node.applied = [...node.applied, ...values].sort((x, y) => x - y);
      node.context.disk.set('list', [...node.applied]);
    },
    write(node, value, reply) {
      if (sendsOnce.write!(node, value, reply) === false) return false;
      return node.context.disk.set('list', [...node.applied]);
    },
  };
  expect(takesOf(await run(cluster))).toEqual(['write at a', 'crash at a']);
});

describe('nodes that do not repeat', () => {
  it('fail with the recorded events of a failure that never recurs', async () => {
    let appends = 0;
    const receive: Raft['receive'] = (node, from, message) => {
      if (message.type === 'append' && (appends += 1) === 1) throw new Error('only once');
      node.receive(from, message);
    };
    const { verdict, failure } = await run({ ...template, receive, repeatable: false });
    expect([verdict, failure?.name]).toEqual(['violation', 'crash']);
    expect(failure!.schedule.events.at(-1)!.text).toContain("type: 'append'");
    expect(failure!.notes.join()).toContain('recorded when it failed');
  });

  it('fail if only the repeat of a run does', async () => {
    let starts = 0;
    const start: Raft['start'] = (context) => {
      // The first start shows the fields, the second is the run, and the third is its repeat.
      if (context.name === 'a' && (starts += 1) === 3) throw new Error('only once');
      return template.start(context);
    };
    expect((await run({ ...template, start }, [])).failure?.summary).toContain('only once');
  });

  it('pass with a gap', async () => {
    const report = await run({ ...template, repeatable: false }, []);
    expect(report.verdict).toBe('ok');
    expect(gapOf(report, 'unrepeatable-runs')).toBeDefined();
  });
});
