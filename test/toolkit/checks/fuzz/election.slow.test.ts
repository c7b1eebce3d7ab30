/** Runs the specs of the reference on rules, one of them on an election without terms or leases. */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import type { Cluster, NodeContext } from '../../../../conformance/checks/fuzz/cluster.ts';
import { fuzzCluster } from '../../../../conformance/checks/fuzz/fuzzCluster.ts';
import { fuzzOutcome } from '../../../../conformance/report/outcomes/fuzzOutcome.ts';
import { fuzzText } from '../../../../conformance/report/text/fuzzText.ts';
import { hasJava } from '../../tlcPresent.ts';
import { ToyProject } from '../../toyProject.ts';

interface Candidate {
  readonly context: NodeContext<string>;
  leader: boolean;
  yields: boolean;
}

const reference = readFileSync('docs/bisim/reference/fuzz.md', 'utf8');
const toy = new ToyProject({
  'Election.tla': /---- MODULE Election [^`]*/.exec(reference)![0],
  'Election.cfg': /INVARIANT AtMostOneLeader/.exec(reference)![0],
  'MyRules.tla': /---- MODULE MyRules [^`]*/.exec(reference)![0],
  'MyRules.cfg': /PROPERTY RestartsAsFollower/.exec(reference)![0],
});
afterAll(() => toy.remove());

/** A node leads unless a node with a lower name applies within 100 ms, so it needs timely delivery. */
const election: Cluster<Candidate, string> = {
  name: 'election',
  nodes: 2,
  network: { order: 'fifo', loss: false, partitions: false },
  start(context) {
    const node = { context, leader: false, yields: false };
    for (const peer of context.peers) context.send(peer, 'apply');
    setTimeout(() => (node.leader = !node.yields), 100);
    return node;
  },
  async receive(node, from) {
    await Promise.resolve();
    node.yields ||= from < node.context.name;
  },
  view: ({ leader }) => ({ leader, members: 2 }),
};
const timers = { next: ({ context }: Candidate): boolean => context.runtime.nextTimer() };
const options = { from: toy.root, steps: 300, depth: 20, rules: './Election.tla' };

describe.skipIf(!hasJava)('an election without terms or leases', { timeout: 60_000 }, () => {
  it('is inconclusive under the lease rules', async () => {
    const cluster = { ...election, timers, converge: ['members'] };
    const report = await fuzzCluster({ cluster }, { ...options, rules: 'leases' });
    expect(report.verdict).toBe('unknown');
    expect(report.gaps![0]).toMatchObject({ id: 'nothing-checked', isFatal: true });
    expect(report.reason).toMatch(/the view lacks leaseUntil, term$/);
  });

  it('violates the rule of the reference when nextTimer fires its own timeouts', async () => {
    const { failure } = await fuzzCluster({ cluster: { ...election, timers } }, options);
    expect(failure).toMatchObject({ name: 'AtMostOneLeader', events: 2 });
  });

  it('fails with the delayed messages, and with a tick that belongs to no node', async () => {
    const report = await fuzzCluster({ cluster: { ...election, tickMs: 100 } }, options);
    const text = fuzzText(report);
    expect(text).toContain('1. ┼ ┼  the clock of all nodes reaches 100 ms\n');
    expect(text).toContain("still in flight:\n  a to b, since the start: 'apply'\n  b to a,");
    expect(fuzzOutcome(report).page!.counterexamples![0]!.steps[1]).toMatchObject({
      number: 1,
      action: 'the clock of all nodes reaches 100 ms',
    });
  });
});

it.skipIf(!hasJava)(
  "checks the reference's extension beside the rules that it inherits",
  { tags: 'full', timeout: 60_000 },
  async () => {
    const file = resolve('conformance/templates/cluster/typescript/cluster.ts');
    const settings = { from: toy.root, steps: 1_000, depth: 60, rules: './MyRules.tla' };
    const { failure, checked, goals } = await fuzzCluster({ file }, settings);
    expect(failure).toBeUndefined();
    expect(checked).toEqual(expect.arrayContaining(['RestartsAsFollower', 'OneLeader']));
    expect(goals).toContainEqual(
      expect.objectContaining({ name: 'GoalTwoRestarts', reached: true }),
    );
  },
);
