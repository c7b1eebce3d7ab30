/**
 * Determines from an encoded item change which storage format it needs, so that it can be rejected
 * until all nodes can read that format: see src/services/region/formats.ts.
 */
import {
  hasKinesisDestination,
  isForGlobalTable,
  hasStream,
  mayWriteMultipleKeys,
} from '../../../item/change.ts';
import type { FormatName } from '../../region/formats.ts';
import { isStepBatch } from '../../transactions/stepCodec.ts';

/** Ordered from the newest format to the oldest. */
const formatRules: readonly { format: FormatName; matches: (change: string) => boolean }[] = [
  { format: 'global tables', matches: isForGlobalTable },
  { format: 'Kinesis destinations', matches: hasKinesisDestination },
  { format: 'streams', matches: hasStream },
];

/**
 * Matches the start of each item change within a batch of transaction steps. Client data cannot
 * match, because its quotes are escaped.
 */
const embeddedChangeStart = /"indexing":\{"\w+"/g;

/**
 * Returns the newest format that the change needs, or undefined if every version can read what it
 * writes.
 */
export function formatOfChange(text: string): FormatName | undefined {
  if (!isStepBatch(text)) {
    const rule = formatRules.find(({ matches }) => matches(text));
    return rule?.format ?? (mayWriteMultipleKeys(text) ? 'secondary indexes' : undefined);
  }
  const changes = (text.match(embeddedChangeStart) ?? []).map((start) => `{${start}`);
  return formatRules.find(({ matches }) => changes.some(matches))?.format ?? 'transactions';
}
