/** The warnings and notes about a model. */
import {
  detailLines,
  escapeControlCharacters,
  locationPrefix,
} from '../../base/errors/diagnostic.ts';
import type { Problem } from '../problem.ts';

/** A warning without its advice. A gap that it restates has this text. */
export function findingText({ summary, places: [place], detail }: Problem): string {
  if (detail?.type === 'quoted') return `${summary}\n${detail.text}`;
  if (detail?.type !== 'diagnostic' || place === undefined) return summary;
  const heading = escapeControlCharacters(locationPrefix(place) + summary);
  return [heading, ...detailLines(place)].join('\n');
}

/** A warning as recorded graphs store it, and as the JSON's lists of warnings and notes have it. */
export function modelWarningText(warning: Problem): string {
  const fixes = (warning.next ?? []).map((fix) => `  fix: ${escapeControlCharacters(fix)}`);
  return [findingText(warning), ...fixes].join('\n');
}
