/**
 * Determines from a change's text which storage format it needs: see
 * src/services/region/formats.ts.
 */
import {
  hasKinesisDestination,
  isReplicated,
  isStreamed,
  mayWriteMultipleKeys,
} from '../../../item/change.ts';
import type { FormatName } from '../../region/formats.ts';
import { isStepBatch } from '../../transactions/steps.ts';

/** Ordered from the newest format to the oldest. */
const formatRules: readonly { format: FormatName; matches: (change: string) => boolean }[] = [
  { format: 'global tables', matches: isReplicated },
  { format: 'Kinesis destinations', matches: hasKinesisDestination },
  { format: 'streams', matches: isStreamed },
];

/**
 * Matches the start of each change embedded in transaction steps. Client data cannot match, because
 * its quotes are escaped.
 */
const embeddedChangeStart = /"indexing":\{"\w+"/g;

/** Returns undefined if every version can read what the change writes. */
export function formatOfChange(text: string): FormatName | undefined {
  if (!isStepBatch(text)) {
    const rule = formatRules.find(({ matches }) => matches(text));
    return rule?.format ?? (mayWriteMultipleKeys(text) ? 'secondary indexes' : undefined);
  }
  const changes = (text.match(embeddedChangeStart) ?? []).map((start) => `{${start}`);
  return formatRules.find(({ matches }) => changes.some(matches))?.format ?? 'transactions';
}
