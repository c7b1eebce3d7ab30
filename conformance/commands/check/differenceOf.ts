// Whether the engine and TLC differ on a model's safety, and on which expression. What must hold: nothing is a difference
// that the order of a search or a limit explains.

import { partingText, type TlcAsked } from '../../model/partingText.ts';
import type { Safety } from '../../model/safety.ts';
import { grouped } from '../../report/columns.ts';
import { nextStep } from '../../report/nextStep.ts';
import type { CheckRun } from '../../report/schemas/checkReport.ts';

/** The error to print. */
export async function differenceOf(
  safety: Safety,
  run: CheckRun,
  asked: TlcAsked,
): Promise<string | undefined> {
  const [engine, tlc] = wordsOf(safety, run) ?? [];
  const { search } = safety;
  if (engine === undefined || search === undefined) return undefined;
  return [
    `error: the engine and TLC differ on ${run.cfg}: ${engine}, says the engine; ${tlc}, says TLC.`,
    await partingText(() => search, run, asked),
    nextStep('disagreement'),
  ].join('\n');
}

const saidOf = ({ property, kind }: Partial<Pick<CheckRun, 'property' | 'kind'>>): string =>
  property ?? kind ?? 'no violation';

/** TLC may have been kept from a verdict. Steps are not compared: TLC counts some more than once. */
function wordsOf(
  { found, mergesStates = false }: Safety,
  run: CheckRun,
): readonly [engine: string, tlc: string] | undefined {
  if (found === undefined || (run.verdict !== 'ok' && run.verdict !== 'violation'))
    return undefined;
  // TLC looks at temporal properties before it has all states, and ends there.
  if (run.kind === 'liveness') return undefined;
  if (run.verdict !== found.verdict) return [saidOf(found), saidOf(run)];
  // A search that ends at a violation has not seen all states.
  if (run.verdict !== 'ok' || mergesStates || run.distinct === found.distinct) return undefined;
  return [`${grouped(found.distinct)} distinct states`, grouped(run.distinct)];
}
