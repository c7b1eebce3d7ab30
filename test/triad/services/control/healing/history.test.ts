/** Tests what the healer remembers between passes: probations, and remedies that have not helped. */
import { describe, expect, it } from 'vitest';
import { Attempts, handOversMax } from '../../../../../src/services/control/healing/attempts.ts';
import { HealingPlanner } from '../../../../../src/services/control/healing/healingPlan.ts';
import { Probation } from '../../../../../src/services/control/healing/probation.ts';
import { poll, regionOf, statusOf } from '../../../bindings/healer/polls.ts';
import { cutFrom, withReplica } from '../../../bindings/healer/world.ts';
import type { World } from '../../../bindings/healer/world.ts';

const stallMs = 10_000;
const members = ['n1', 'n2', 'n3'];
const healthy: World = {
  order: [...members, 'l1', 'l2'],
  allowedFaults: new Set(),
  victims: new Set(),
  faultMax: 0,
  members,
  storage: members,
  leader: 'n1',
  replica: { n1: 'member', n2: 'member', n3: 'member', l1: 'none', l2: 'none' },
  logHosts: ['l1', 'l2'],
  cut: [],
  unpolled: [],
  hung: [],
  jammed: [],
  givenUp: [],
  faults: 0,
  former: [],
};
const region = regionOf(healthy);
const badLink = { ...healthy, cut: cutFrom(healthy, 'n2', ['n1']) };
const copying = withReplica({ ...healthy, hung: ['n2'] }, 'l1', 'copying');

/** A healer whose requests have no effect. It makes one pass a second. */
function createHealer() {
  const history = { probation: new Probation(stallMs), attempts: new Attempts(stallMs) };
  let nowMs = 0;
  const pass = (world: World, pieces = 0) => {
    nowMs += 1_000;
    const polled = (node: string) => {
      const status = statusOf(world, node)!;
      return { ...status, groups: status.groups.map((group) => ({ ...group, pieces })) };
    };
    history.probation.observe(region, polled, () => false, nowMs);
    history.attempts.observe(region.nodes, polled, nowMs);
    const planner = new HealingPlanner(region, poll(world), 2_400, history);
    const requests = planner.plan();
    history.attempts.retainOnly(planner.unhealthyGroups);
    const { node = '', op } = requests.at(-1) ?? {};
    if (op?.kind === 'handOver') history.attempts.recordHandOver(1, true);
    if (op?.kind !== 'build') return op?.kind;
    history.attempts.recordCopyRequest(1, node);
    return `${node} from ${op.source}`;
  };
  const passes = (count: number, world: World) => Array.from({ length: count }, () => pass(world));
  const secondsOfProbation = () => {
    let seconds = 0;
    for (; history.probation.covers(1, 'n2', 'n1'); seconds += 1) pass(healthy);
    return seconds;
  };
  return { ...history, pass, passes, secondsOfProbation };
}

describe('a copy', () => {
  it('tries another source, then another node, and then the first node again', () => {
    const requests = createHealer().passes(41, copying);
    expect(requests.filter((_, second) => second % 10 === 0)).toEqual([
      'l1 from n1',
      'l1 from n3',
      'l2 from n1',
      'l2 from n3',
      'l1 from n1',
    ]);
  });

  it('is left alone while it advances, however slowly', () => {
    const { pass } = createHealer();
    const requests = Array.from({ length: 60 }, (_, i) => pass(copying, Math.floor(i / 9)));
    expect(new Set(requests)).toEqual(new Set(['l1 from n1']));
  });

  it('is given up if it keeps starting over', () => {
    const { pass } = createHealer();
    const requests = Array.from({ length: 30 }, (_, i) => pass(copying, i % 3));
    expect(requests).toContain('l2 from n1');
  });

  it('outlasts a brief cut from the leader, but not a lasting one', () => {
    const requests = createHealer().passes(11, { ...copying, cut: [['l1', 'n1']] });
    expect(requests.slice(9)).toEqual(['l1 from n1', 'l2 from n1']);
  });
});

describe('a hand-over that does not help', () => {
  it('gives way to a replacement, and is tried again for a later fault', () => {
    const { pass, passes } = createHealer();
    expect(passes(handOversMax + 1, badLink).slice(-2)).toEqual(['handOver', 'l1 from n1']);
    passes(21, healthy);
    expect(pass(badLink)).toBe('handOver');
  });
});

describe('the probation of a link', () => {
  it('doubles with a relapse, and is forgotten after a long calm', () => {
    const { pass, passes, secondsOfProbation } = createHealer();
    const lengths = [0, 0, 601].map((calmSeconds) => {
      passes(calmSeconds, healthy);
      pass(badLink);
      return secondsOfProbation();
    });
    expect(lengths).toEqual([30, 60, 30]);
  });

  it('concerns no other link, and ends when a node restarts', () => {
    const { pass, probation } = createHealer();
    pass(badLink);
    expect([probation.covers(1, 'n2', 'n1'), probation.covers(1, 'n2', 'n3')]).toEqual([
      true,
      false,
    ]);
    probation.onRestart('n2');
    expect(probation.isAnyActive).toBe(false);
  });
});
