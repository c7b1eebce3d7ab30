/**
 * What the leader of a group tells of it, by which the control plane has it split. What must hold: a group is
 * called hot only where another one would take a part of its requests.
 */
import { owns } from '../../../protocol/split.ts';
import type { Owner } from '../../../protocol/split.ts';
import type { GroupSize } from '../../../storage/items/groupSize.ts';
import type { Heat } from '../../admission/consumption.ts';
import { isHot, splitPlace } from '../../admission/splitPlace.ts';

export interface GroupLoad extends GroupSize {
  /** It serves half of what one partition may, or more; where it could split so that both serve as much. */
  readonly hot?: string;
}

/** `own`: the places that it has now; some of the last requests may be from before a split. */
export function loadOf(
  size: GroupSize,
  heat: Heat | undefined,
  own: Pick<Owner, 'from' | 'until'> = { from: '', until: null },
): GroupLoad {
  const places = heat && isHot(heat) ? heat.places.filter((place) => owns(own, place)) : [];
  const hot = splitPlace(places);
  return { ...size, ...(hot !== undefined && { hot }) };
}
