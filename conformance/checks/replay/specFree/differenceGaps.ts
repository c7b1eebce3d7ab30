/** Reports the places at which schedules differed from the sequential runs that they were matched with. */
import { gap, type Gap } from '../../../base/verdict/findings.ts';

const placesShownMax = 8;

export function toleranceGaps(tolerated: ReadonlySet<string>): Gap[] {
  const places = [...tolerated].sort();
  if (places.length === 0) return [];
  const more = places.length > placesShownMax ? ', …' : '';
  const text = `allowed to differ between runs, as generated ids, times or the order of a list: ${places.slice(0, placesShownMax).join(', ')}${more}`;
  return [gap('generated-values', text)];
}

export function orderGaps(reordered: ReadonlySet<string>): Gap[] {
  const names = [...reordered].sort();
  const list = names.map((name) => `'${name}'`).join(', ');
  const next = `If the order means nothing, set \`overlap: { unordered: [${list}] }\` in the binding. Otherwise, set \`unordered: []\` to see the schedule.`;
  return names.map((name) => {
    const text = `a schedule left ${name} in an order that no sequential run with its results gives`;
    return gap('excused-difference', text, { name, next });
  });
}

export function repeatGaps(places: ReadonlySet<string>): Gap[] {
  return [...places].sort().map((name) => {
    const text = `after a schedule, other rows had equal ids in ${name} than after any sequential run with its results`;
    return gap('excused-difference', text, { name });
  });
}
