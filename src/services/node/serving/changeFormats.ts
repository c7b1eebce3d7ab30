/**
 * Determines from a change's text which storage format it needs: see
 * src/services/region/formats.ts.
 */
import { isForwarded, isReplicated, isStreamed, writesSeveral } from '../../../item/change.ts';
import type { FormatName } from '../../region/formats.ts';
import { areSteps } from '../../transactions/steps.ts';

/** Ordered from the newest format to the oldest. */
const needs: readonly { format: FormatName; isFor: (change: string) => boolean }[] = [
  { format: 'global tables', isFor: isReplicated },
  { format: 'Kinesis destinations', isFor: isForwarded },
  { format: 'streams', isFor: isStreamed },
];

/**
 * Matches the start of each change embedded in transaction steps. Client data cannot match, because
 * its quotes are escaped.
 */
const beginnings = /"indexing":\{"\w+"/g;

/** Returns undefined if every version can read what the change writes. */
export function formatOfChange(text: string): FormatName | undefined {
  if (!areSteps(text)) {
    const need = needs.find(({ isFor }) => isFor(text));
    return need?.format ?? (writesSeveral(text) ? 'secondary indexes' : undefined);
  }
  const changes = (text.match(beginnings) ?? []).map((begun) => `{${begun}`);
  return needs.find(({ isFor }) => changes.some(isFor))?.format ?? 'transactions';
}
