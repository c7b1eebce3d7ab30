/** Which format a change needs, by its text: see region/formats.ts. */
import { isForwarded, isReplicated, isStreamed, writesSeveral } from '../../../item/change.ts';
import type { FormatName } from '../../region/formats.ts';
import { areSteps } from '../../transactions/steps.ts';

/** The newest first. */
const needs: readonly { format: FormatName; isFor: (change: string) => boolean }[] = [
  { format: 'global tables', isFor: isReplicated },
  { format: 'Kinesis destinations', isFor: isForwarded },
  { format: 'streams', isFor: isStreamed },
];

/** What the shape of a step has in common with the beginning of a change. In what clients wrote, quotes are escaped. */
const beginnings = /"indexing":\{"\w+"/g;

/** Undefined: every program reads what it writes. */
export function formatOfChange(text: string): FormatName | undefined {
  if (!areSteps(text)) {
    const need = needs.find(({ isFor }) => isFor(text));
    return need?.format ?? (writesSeveral(text) ? 'secondary indexes' : undefined);
  }
  const changes = (text.match(beginnings) ?? []).map((begun) => `{${begun}`);
  return needs.find(({ isFor }) => changes.some(isFor))?.format ?? 'transactions';
}
