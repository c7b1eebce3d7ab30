/** Excuses a violation that only comes from recording values in two ways, and says so. */
import { gap } from '../../base/verdict/findings.ts';
import type { Columns } from './columns.ts';
import { withGaps } from './evidence.ts';
import type { HistoryForm } from './file/form.ts';
import type { CheckedHistory } from './linearizability.ts';
import type { CompiledModel } from './model.ts';

/**
 * Runs the check, and repeats it on normalized values if it finds a violation. A violation is not
 * real if it only comes from reading numbers as strings, or a missing value as a placeholder.
 */
export async function checkWithNormalization(
  columns: Columns,
  { conventions = '' }: CompiledModel,
  types: HistoryForm['types'],
  check: (columns: Columns) => Promise<CheckedHistory>,
): Promise<CheckedHistory> {
  const result = await check(columns);
  if (types === 'exact') return result;
  if (result.verdict !== 'violation' || !['kv', 'register', 'queue', 'stack'].includes(conventions))
    return result;
  const { placeholdersToNull, numbersToStrings } = await import('./models/normalizeReads.ts');
  const withNulls = placeholdersToNull(columns);
  const withStrings = numbersToStrings(withNulls ?? columns);
  const normalized = withStrings ?? withNulls;
  if (normalized === undefined) return result;
  const details = types === 'converted' ? { accepted: 'declared by --form types=converted' } : {};
  return withGaps(await check(normalized), [
    ...(withNulls ? [gap('normalized-values', placeholdersNote, details)] : []),
    ...(withStrings ? [gap('normalized-values', numbersAsStringsNote, details)] : []),
  ]);
}

const placeholdersNote =
  'reads returned placeholders for a missing value that were never written: treated as null';
const numbersAsStringsNote =
  'reads returned strings where numbers were written: numbers are compared as strings';
