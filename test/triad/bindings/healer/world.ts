/**
 * The region of specs/healing/Healer.tla, and the actions of its nodes and faults. The fields have
 * the spec's names. Each action returns the next state, or undefined if it is disabled.
 */

export type Holding = 'none' | 'copying' | 'copied' | 'member' | 'removed';

export interface World {
  readonly order: readonly string[];
  readonly allowedFaults: ReadonlySet<string>;
  readonly victims: ReadonlySet<string>;
  readonly faultMax: number;
  readonly members: readonly string[];
  readonly storage: readonly string[];
  readonly leader: string;
  readonly replica: Readonly<Record<string, Holding>>;
  readonly logHosts: readonly string[];
  readonly cut: readonly (readonly string[])[];
  readonly unpolled: readonly string[];
  readonly hung: readonly string[];
  readonly jammed: readonly string[];
  readonly givenUp: readonly string[];
  readonly faults: number;
  readonly former: readonly string[];
}

export const including = (nodes: readonly string[], node: string): string[] =>
  [...new Set([...nodes, node])].sort();

export function isLinked({ cut }: World, a: string, b: string): boolean {
  return a === b || !cut.some((pair) => pair.includes(a) && pair.includes(b));
}

export function currentUnder(world: World, hub: string): string[] {
  const { members, replica, hung } = world;
  return members.filter(
    (node) => replica[node] === 'member' && !hung.includes(node) && isLinked(world, hub, node),
  );
}

export function canLead(world: World, node: string): boolean {
  const current = currentUnder(world, node);
  const hasQuorum = 2 * current.length > world.members.length;
  return hasQuorum && current.includes(node) && world.storage.includes(node);
}

export function withReplica(world: World, node: string, holding: Holding): World {
  return { ...world, replica: { ...world.replica, [node]: holding } };
}

export function copy(world: World, node: string): World | undefined {
  const { replica, leader, hung, jammed } = world;
  if (replica[node] !== 'copying' || hung.includes(node) || jammed.includes(node)) return undefined;
  if (!canLead(world, leader) || !isLinked(world, leader, node)) return undefined;
  return withReplica(world, node, 'copied');
}

export function elect(world: World, node: string): World | undefined {
  if (canLead(world, world.leader) || !canLead(world, node)) return undefined;
  return { ...world, leader: node };
}

/** The cuts after `node` has also lost its links to `peers`. */
export function cutFrom(world: World, node: string, peers: readonly string[]): World['cut'] {
  const lost = peers.filter((peer) => peer !== node && isLinked(world, node, peer));
  return [...world.cut, ...lost.map((peer) => [node, peer].sort())].sort((a, b) =>
    a.join().localeCompare(b.join()),
  );
}

/** Applies a fault. `effect` returns false if the fault cannot strike in this state. */
export function strike(
  world: World,
  fault: string,
  nodes: readonly string[],
  effect: () => Partial<World> | false,
): World | undefined {
  if (!world.allowedFaults.has(fault) || world.faults >= world.faultMax) return undefined;
  if (!nodes.every((node) => world.victims.has(node))) return undefined;
  const changes = effect();
  if (changes === false) return undefined;
  return { ...world, ...changes, faults: world.faults + 1, former: [] };
}
