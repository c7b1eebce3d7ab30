/** The faults of specs/detection/FailureDetector.tla: a leader crash and broken links. */
import type { Link, World } from './group.ts';
import { isLink, linkOf } from './group.ts';

export function crash(world: World): World | undefined {
  if (!world.alive || world.bounds.crashMax !== 1) return undefined;
  return { ...world, alive: false, leader: { ...world.leader, due: 0 } };
}

export function cutLink(world: World, link: Link): World | undefined {
  if (world.cut.some(isLink(link))) return undefined;
  const isCut = isLink(link);
  const messages = world.messages.filter((message) => !isCut(linkOf(world.bounds, message)));
  return { ...world, cut: [...world.cut, link], messages };
}

export function heal(world: World, link: Link): World | undefined {
  if (!world.cut.some(isLink(link))) return undefined;
  const isHealed = isLink(link);
  return { ...world, cut: world.cut.filter((other) => !isHealed(other)) };
}
