/**
 * Chooses the members of a restored group: its original members, except for those on nodes that
 * have since left the region.
 *
 * Invariant: No two members of a group are on the same node.
 */
import type { GroupConfig, RegionConfig } from '../region/regionConfig.ts';

type Nodes = RegionConfig['nodes'];

/**
 * Moves each member on a leaving node to another node, preferably in a zone that has no member yet.
 */
export function withoutLeavers(group: GroupConfig, nodes: Nodes): GroupConfig {
  const entryOf = (node: string) => nodes.find(({ id }) => id === node);
  const taken = group.members.map(({ node }) => node).filter((node) => !entryOf(node)?.leaving);
  const members = group.members.map((member) => {
    if (taken.includes(member.node)) return member;
    const free = nodes.filter(({ id, role, leaving }) => {
      return !leaving && !taken.includes(id) && (role === 'storage' || member.role === 'log');
    });
    const apart = free.filter(({ zone }) => taken.every((node) => entryOf(node)?.zone !== zone));
    const choice = apart.length > 0 ? apart : free;
    const to = choice[group.number % choice.length];
    if (to === undefined) return member;
    taken.push(to.id);
    return { ...member, node: to.id, replica: `${to.id}-1` };
  });
  return { ...group, members };
}
