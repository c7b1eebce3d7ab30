/** Turns a state of specs/healing/Healer.tla into the config and the statuses that the healer reads. */
import type { PolledNode } from '../../../../src/services/control/healing/polledRegion.ts';
import type { GroupStatus, NodeStatus } from '../../../../src/services/node/status/nodeStatus.ts';
import type { RegionConfig } from '../../../../src/services/region/regionConfig.ts';
import { canLead, currentUnder, isLinked } from './world.ts';
import type { Holding, World } from './world.ts';

export const groupNumber = 1;
export const currentEpoch = 2;
const slots = 9;
const address = { host: '127.0.0.1', port: 1 };

export const nameOf = (node: string, holding: Holding): string => `${node}-${holding}`;
const roleOf = ({ logHosts }: World, node: string): 'log' | 'storage' =>
  logHosts.includes(node) ? 'log' : 'storage';

/** Every node has a zone of its own. */
export function regionOf(world: World): RegionConfig {
  const nodes = world.order.map((id) => {
    return { id, zone: id, role: roleOf(world, id), address, http: address };
  });
  const groups = [{ number: groupNumber, members: [] }];
  const times = { leaseMs: 2_000, driftMs: 100 };
  return { region: 'local', control: address, nodes, groups, inMemory: false, ...times };
}

export function epochOf(holding: Holding): number {
  if (holding === 'member') return currentEpoch;
  return holding === 'removed' ? currentEpoch - 1 : 0;
}

function groupStatusOf(world: World, node: string, holding: Holding): GroupStatus {
  const namesOf = (nodes: readonly string[]): string[] =>
    world.order.filter((each) => nodes.includes(each)).map((each) => nameOf(each, 'member'));
  const serving = node === world.leader && canLead(world, node);
  const current = currentUnder(world, node);
  const stalled = world.members.filter((member) => !current.includes(member));
  // A lease grant needs no write, so a member whose disk hangs still gives it.
  const silent = stalled.filter(
    (member) => world.replica[member] !== 'member' || !isLinked(world, node, member),
  );
  const copied = holding === 'copying' ? 0 : slots;
  return {
    group: groupNumber,
    replica: nameOf(node, holding),
    role: roleOf(world, node),
    phase: serving ? 'leader' : 'follower',
    serving,
    leader: nameOf(world.leader, 'member'),
    epoch: epochOf(holding),
    members: namesOf(world.members),
    storage: namesOf(world.storage),
    copied,
    round: 1,
    logBallot: { epoch: 1, round: 1, replica: 'n1-1' },
    log: copied,
    // The spec does not resume from a removed replica, so the log that follows one is truncated.
    base: holding === 'member' ? 1 : 0,
    commit: holding === 'removed' ? 0 : copied,
    ...(serving && { silent: namesOf(silent), stalled: namesOf(stalled) }),
  };
}

export function statusOf(world: World, node: string): NodeStatus | undefined {
  if (world.unpolled.includes(node)) return undefined;
  const holding = world.replica[node]!;
  return {
    node,
    zone: node,
    region: 'local',
    role: roleOf(world, node),
    mode: 'up',
    peers: world.order.filter((peer) => peer !== node && isLinked(world, node, peer)),
    unreachable: world.order.filter((peer) => !isLinked(world, node, peer)),
    groups: holding === 'none' ? [] : [groupStatusOf(world, node, holding)],
    ...(world.hung.includes(node) && { diskSpeed: 'hung' }),
  };
}

export function poll(world: World): ReadonlyMap<string, PolledNode> {
  return new Map(
    world.order.map((node) => {
      const status = statusOf(world, node);
      return [node, { status, downMs: status === undefined ? Infinity : 0 }];
    }),
  );
}
