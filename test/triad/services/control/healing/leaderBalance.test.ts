/** Tests when the control plane moves leaders between nodes, and when it does not. */
import { describe, expect, it } from 'vitest';
import {
  LeaderBalancer,
  settleMs,
} from '../../../../../src/services/control/healing/leaderBalance.ts';
import type { ObservedNode } from '../../../../../src/services/control/healing/leaderBalance.ts';
import type {
  GroupStatus,
  NodeStatus,
} from '../../../../../src/services/node/status/nodeStatus.ts';

const ids = ['n1', 'n2', 'n3'];
const address = { host: '127.0.0.1', port: 1 };

/** Simulates three nodes that each hold every group. A replica has the same name as its node. */
class Region {
  readonly #balancer = new LeaderBalancer();
  /** The leader of each group, indexed by group number minus 1. */
  readonly leaders: string[];
  overrideNode = (node: ObservedNode): ObservedNode => node;
  #nowMs = 0;

  constructor(...leaderCounts: number[]) {
    this.leaders = ids.flatMap((id, i) => Array<string>(leaderCounts[i]!).fill(id));
  }

  get leaderCounts(): number[] {
    return ids.map((id) => this.leaders.filter((leader) => leader === id).length);
  }

  #observeNode(id: string): ObservedNode {
    const groups = this.leaders.map((leader, i) => {
      const common = { group: i + 1, replica: id, epoch: 1, members: ids, storage: ids };
      return { ...common, leader, serving: leader === id } as unknown as GroupStatus;
    });
    const peers = ids.filter((other) => other !== id);
    const common = { node: id, zone: id, region: 'local', mode: 'up' } as const;
    const status = { ...common, peers, groups, reasons: [] };
    return { entry: { id, zone: id, role: 'storage', address, http: address }, status, run: 1 };
  }

  /**
   * Polls every five seconds and returns the number of leadership transfers. `chooseWinner` returns the
   * node that leads after each transfer, by default its target.
   */
  pollFor(ms: number, chooseWinner = (to: string, _from: string): string => to): number {
    let moves = 0;
    for (const untilMs = this.#nowMs + ms; this.#nowMs < untilMs; this.#nowMs += 5_000) {
      const nodes = ids.map((id) => this.overrideNode(this.#observeNode(id)));
      this.#balancer.observe(nodes, this.#nowMs);
      const move = this.#balancer.next(this.#nowMs);
      if (move === undefined) continue;
      expect(move.nodes.at(-1)).toBe(this.leaders[move.group - 1]);
      this.#balancer.recordMove(move, this.#nowMs);
      this.leaders[move.group - 1] = chooseWinner(move.op.to, move.op.from);
      moves += 1;
    }
    return moves;
  }
}

/** Returns a function that changes what the balancer observes about n3. */
const overrideN3 =
  (change: (node: ObservedNode) => Partial<ObservedNode>) =>
  (node: ObservedNode): ObservedNode =>
    node.entry.id === 'n3' ? { ...node, ...change(node) } : node;
const n3Reports = (overrides: Partial<NodeStatus>): Region['overrideNode'] =>
  overrideN3(({ status }) => ({ status: { ...status!, ...overrides } }));

describe('leader balancing', () => {
  it('waits for the nodes to settle, makes the fewest moves, and stops', () => {
    const region = new Region(0, 10, 0);
    expect(region.pollFor(settleMs)).toBe(0);
    expect(region.pollFor(600_000)).toBe(6);
    expect(region.leaderCounts).toEqual([3, 4, 3]);
  });

  it.each([
    [2, 0, 0],
    [5, 3, 3],
    [52, 50, 48],
  ])('tolerates %i, %i and %i leaders', (...leaderCounts) => {
    expect(new Region(...leaderCounts).pollFor(2 * settleMs)).toBe(0);
  });

  it.each([
    ['has a health problem', n3Reports({ reasons: ['its disk is almost full'] })],
    ['is read-only', n3Reports({ mode: 'readOnly' })],
    ['cannot reach a member', n3Reports({ peers: ['n1'] })],
    ['is leaving', overrideN3(({ entry }) => ({ entry: { ...entry, leaving: true } }))],
    // `run` identifies the node's process, so a new object at every poll looks like a restart.
    ['keeps restarting', overrideN3(() => ({ run: {} }))],
  ])('gives no leader to a node that %s', (_, change) => {
    const region = new Region(7, 4, 0);
    region.overrideNode = change;
    region.pollFor(10 * settleMs);
    expect(region.leaderCounts[2]).toBe(0);
  });

  it('backs off from a node that does not keep its leaders, and uses it once it does', () => {
    const region = new Region(5, 5, 0);
    const hourMs = 3_600_000;
    // After 30 s, then 1, 2, 4, 8 and 16 minutes.
    expect(region.pollFor(hourMs, (_, from) => from)).toBe(6);
    region.pollFor(hourMs);
    expect(region.leaderCounts[2]).toBe(3);
  });
});
