/** Which nodes may stay down while the others are expected to serve. */
import type { Random } from '../../base/runtime/random.ts';
import type { ClusterRun } from './clusterRun.ts';
import { configurationOf, currentConfiguration, leaderAmong, showsTerm } from './membership.ts';
import { compareLogs, compareTerms, isVoter } from './membership.ts';
import type { Configuration } from './membership.ts';
import type { EventChoice } from './network.ts';
import type { Description } from './protocol.ts';
import type { View } from './rules.ts';

/** After each node, an outage ends with one chance in so many. */
const smallerOutageOdds = 4;
/** An awkward outage is the worst of so many. */
const awkwardDraws = 6;

/** Whether the cluster is built to replace a failed node. A primary with passive backups is not. */
export function hasFailover({ timeouts, write }: Description, view: View): boolean {
  if (!write) return timeouts.length > 0 && ('role' in view || 'leader' in view);
  return timeouts.length > 0 || showsTerm(view) || 'decided' in view || 'voters' in view;
}

export function promisesToSurvive(description: Description, view: View): boolean {
  const { tolerates } = description;
  return typeof tolerates === 'number' ? tolerates > 0 : hasFailover(description, view);
}

export function hasQuorum(
  { voters, outgoingVoters }: Configuration,
  counts: (node: string) => boolean,
): boolean {
  return [voters, outgoingVoters].every(
    (half) => half.length === 0 || 2 * half.filter(counts).length > half.length,
  );
}

/**
 * Whether the other nodes are a quorum in the configuration of every node. An old or uncommitted one
 * counts too, because its holder may be the only node that can win an election.
 */
export function isTolerable(down: readonly string[], views: ReadonlyMap<string, View>): boolean {
  const nodes = [...views.keys()];
  const isUp = (node: string): boolean => !down.includes(node);
  const held = [...views.values()].flatMap((view) => configurationOf(view, nodes) ?? []);
  return [currentConfiguration(views), ...held].every(
    (each) =>
      hasQuorum(each, isUp) &&
      each.voters.some((node) => isUp(node) && !each.witnesses.includes(node)),
  );
}

/** Undefined if the cluster can spare no member. */
export function chooseOutage(run: ClusterRun, random: Random): EventChoice | undefined {
  const { views, setup } = run;
  const { nodes, tolerates } = setup.nodes.description;
  const { members } = currentConfiguration(views);
  const leader = leaderAmong(members, views) ?? run.lastServer;
  // Losing the leader tests the election. Keeping it tests the state that the faults left in it.
  const others = random.shuffled(members.filter((node) => node !== leader));
  const candidates = leader !== undefined && random.below(5) < 2 ? [leader, ...others] : others;
  const down: string[] = [];
  for (const node of candidates) {
    if (!isTolerable([...down, node], views)) continue;
    down.push(node);
    if (down.length === tolerates || random.below(smallerOutageOdds) === 0) break;
  }
  return setup.network.outage(nodes.filter((node) => down.includes(node)));
}

/** Whether one of these voters has a higher term than another, which has the later log. */
export function hasOpposedVoters(
  nodes: readonly string[],
  views: ReadonlyMap<string, View>,
): boolean {
  const configuration = currentConfiguration(views);
  const voters = nodes
    .filter((node) => isVoter(node, configuration))
    .map((node) => views.get(node)!);
  return voters.some((a) => voters.some((b) => compareTerms(a, b) > 0 && compareLogs(a, b) < 0));
}

/** Prefers an outage after which the voters need each other, but cannot simply elect the furthest. */
export function chooseAwkwardOutage(run: ClusterRun, random: Random): EventChoice | undefined {
  const { nodes } = run.setup.nodes.description;
  const outages = Array.from({ length: awkwardDraws }, () => chooseOutage(run, random));
  const isAwkward = (outage: EventChoice | undefined): boolean => {
    if (outage?.event.type !== 'outage') return false;
    const down = outage.event.nodes;
    const up = nodes.filter((node) => !down.includes(node));
    const configuration = currentConfiguration(run.views);
    const isNeeded = (node: string): boolean =>
      !hasQuorum(configuration, (each) => each !== node && up.includes(each));
    return hasOpposedVoters(up.filter(isNeeded), run.views);
  };
  return outages.find(isAwkward) ?? (random.below(2) === 0 ? outages[0] : undefined);
}
