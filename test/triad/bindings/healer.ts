/**
 * Checks the control plane's planner against specs/healing/Healer.tla. In each state, the planner
 * reads the statuses that the nodes would report. An action of the healer is enabled exactly if the
 * planner requests it, and has the effect of that request.
 */
import { defineBinding } from '../../../conformance/project/binding/binding.ts';
import type { TlaValue } from '../../../conformance/tla/value/value.ts';
import { Attempts } from '../../../src/services/control/healing/attempts.ts';
import { HealingPlanner } from '../../../src/services/control/healing/healingPlan.ts';
import type { ChangeRequest } from '../../../src/services/control/healing/healingPlan.ts';
import { Probation } from '../../../src/services/control/healing/probation.ts';
import { sourcesPerTarget } from '../../../src/services/control/healing/replacements.ts';
import { nodeOf } from '../../../src/services/region/replicaNames.ts';
import {
  currentEpoch,
  epochOf,
  groupNumber,
  nameOf,
  poll,
  regionOf,
  statusOf,
} from './healer/polls.ts';
import { copy, cutFrom, elect, including, strike, withReplica } from './healer/world.ts';
import type { World } from './healer/world.ts';

type Values = Readonly<Record<string, TlaValue>>;
type NodeArgs = { readonly n: string };

const timeoutMs = 2;

/** Lets the copies in `givenUp` wait for as long as the healer tries one node. */
function attemptsOf(world: World): Attempts {
  const attempts = new Attempts(timeoutMs);
  if (world.givenUp.length === 0) return attempts;
  const stalled = world.givenUp.reduce((each, node) => withReplica(each, node, 'copying'), world);
  for (let nowMs = 1; nowMs <= sourcesPerTarget * timeoutMs; nowMs += 1) {
    for (const node of world.givenUp) attempts.recordCopyRequest(groupNumber, node);
    attempts.observe(regionOf(world).nodes, (node) => statusOf(stalled, node), nowMs);
  }
  return attempts;
}

/** Every action of the healer needs the same plan. */
const plans = new WeakMap<World, readonly ChangeRequest[]>();

function requestsOf(world: World): readonly ChangeRequest[] {
  if (!plans.has(world)) {
    const history = { probation: new Probation(timeoutMs), attempts: attemptsOf(world) };
    plans.set(world, new HealingPlanner(regionOf(world), poll(world), timeoutMs, history).plan());
  }
  return plans.get(world)!;
}

const opsFor = (world: World, node: string): ChangeRequest['op'][] =>
  requestsOf(world).flatMap((request) => (request.node === node ? [request.op] : []));

function handOver(world: World, node: string): World | undefined {
  const { leader, former } = world;
  const isRequested = opsFor(world, leader).some(
    (op) =>
      op.kind === 'handOver' &&
      op.from === nameOf(leader, 'member') &&
      op.to === nameOf(node, 'member'),
  );
  return isRequested ? { ...world, leader: node, former: including(former, leader) } : undefined;
}

const isAskedToBuild = (world: World, node: string): boolean =>
  opsFor(world, node).some(({ kind }) => kind === 'build');

/** The request is repeated while the node copies, which changes nothing. */
function build(world: World, node: string): World | undefined {
  if (!isAskedToBuild(world, node) || world.replica[node] === 'copying') return undefined;
  return withReplica(world, node, 'copying');
}

function giveUp(world: World, node: string): World | undefined {
  const { replica, jammed, givenUp } = world;
  if (replica[node] !== 'copying' || !jammed.includes(node) || givenUp.includes(node))
    return undefined;
  if (!isAskedToBuild(world, node)) return undefined;
  return { ...world, givenUp: including(givenUp, node), former: [] };
}

function reconfigure(world: World, node: string): World | undefined {
  const op = opsFor(world, world.leader).find((each) => each.kind === 'reconfigure');
  if (op?.epoch !== currentEpoch) return undefined;
  const name = nameOf(node, world.replica[node]!);
  const joins = world.replica[node] !== 'member' && op.members.includes(name);
  const getsItems = !world.storage.includes(node) && op.storage.includes(name);
  if (!joins && !getsItems) return undefined;
  const nodesOf = (names: readonly string[]): string[] =>
    names.map((each) => nodeOf(undefined, each)).sort();
  const members = nodesOf(op.members);
  const replica = { ...world.replica, [node]: 'member' as const };
  for (const each of world.members)
    if (!members.includes(each) && replica[each] === 'member') replica[each] = 'removed';
  return { ...world, members, storage: nodesOf(op.storage), replica, former: [] };
}

function retire(world: World, node: string): World | undefined {
  const holding = world.replica[node]!;
  const isRequested = opsFor(world, node).some(
    (op) =>
      op.kind === 'retire' && op.replica === nameOf(node, holding) && op.epoch === epochOf(holding),
  );
  return isRequested ? withReplica(world, node, 'none') : undefined;
}

const sortedNames = (set: TlaValue | undefined): string[] =>
  [...(set as ReadonlySet<string>)].sort();

function init(constants: Values): World {
  const order = constants.Order as readonly string[];
  const founders = sortedNames(constants.Founders);
  return {
    order,
    allowedFaults: constants.Faults as ReadonlySet<string>,
    victims: constants.Victims as ReadonlySet<string>,
    faultMax: constants.FaultMax as number,
    members: founders,
    storage: founders,
    leader: order[0]!,
    replica: Object.fromEntries(order.map((n) => [n, founders.includes(n) ? 'member' : 'none'])),
    logHosts: sortedNames(constants.LogHosts),
    cut: [],
    unpolled: [],
    hung: [],
    jammed: [],
    givenUp: [],
    faults: 0,
    former: [],
  };
}

export const healer = defineBinding<World>({
  name: 'healer',
  spec: 'specs/healing/Healer.tla',
  init,
  view: (world) => ({
    members: new Set(world.members),
    storage: new Set(world.storage),
    leader: world.leader,
    replica: world.replica,
    logHosts: new Set(world.logHosts),
    cut: new Set(world.cut.map((pair) => new Set(pair))),
    unpolled: new Set(world.unpolled),
    hung: new Set(world.hung),
    jammed: new Set(world.jammed),
    givenUp: new Set(world.givenUp),
    faults: world.faults,
    former: new Set(world.former),
  }),
  actions: {
    // The code under test decides these five.
    HandOver: (world, { n }: NodeArgs) => handOver(world, n),
    Build: (world, { n }: NodeArgs) => build(world, n),
    GiveUp: (world, { n }: NodeArgs) => giveUp(world, n),
    Reconfigure: (world, { n }: NodeArgs) => reconfigure(world, n),
    Retire: (world, { n }: NodeArgs) => retire(world, n),
    Copy: (world, { n }: NodeArgs) => copy(world, n),
    Elect: (world, { n }: NodeArgs) => elect(world, n),
    CutLink: (world, { a, b }: { readonly a: string; readonly b: string }) =>
      strike(
        world,
        'CutLink',
        [a, b].filter((n) => n !== world.leader),
        () => {
          return world.order.indexOf(a) < world.order.indexOf(b) && { cut: cutFrom(world, a, [b]) };
        },
      ),
    CutPeers: (world, { n }: NodeArgs) =>
      strike(world, 'CutPeers', [n], () => ({ cut: cutFrom(world, n, world.order) })),
    CutControl: (world, { n }: NodeArgs) =>
      strike(world, 'CutControl', [n], () => ({ unpolled: including(world.unpolled, n) })),
    Crash: (world, { n }: NodeArgs) =>
      strike(world, 'Crash', [n], () => {
        return { cut: cutFrom(world, n, world.order), unpolled: including(world.unpolled, n) };
      }),
    Hang: (world, { n }: NodeArgs) =>
      strike(world, 'Hang', [n], () => ({ hung: including(world.hung, n) })),
    Wipe: (world, { n }: NodeArgs) =>
      strike(
        world,
        'Wipe',
        [n],
        () => world.replica[n] !== 'none' && withReplica(world, n, 'none'),
      ),
    Jam: (world, { n }: NodeArgs) =>
      strike(world, 'Jam', [n], () => {
        return world.replica[n] === 'copying' && world.jammed.length === 0 && { jammed: [n] };
      }),
    Promote: (world, { n }: NodeArgs) =>
      strike(world, 'Promote', [n], () => {
        const hostsLogMember = world.logHosts.includes(n) && world.replica[n] === 'member';
        return hostsLogMember && { logHosts: world.logHosts.filter((each) => each !== n) };
      }),
    Mend: (world) =>
      strike(world, 'Mend', [], () => world.faults > 0 && { cut: [], unpolled: [], hung: [] }),
  },
});
