/** Locates a diagnostic in the file that the user wrote, and chooses the advice that applies there. */
import { excerptAt, type Diagnostic, type SourceRange } from '../../base/errors/diagnostic.ts';
import { moduleMapOf } from './moduleMap.ts';
import { isInAlgorithm, type Origin } from './origin.ts';

/**
 * A plain string suits both languages. Advice that mentions what only a translation has, such as
 * Init, primes or conjuncts, cannot be followed in an algorithm, and needs another wording or none.
 */
export type Advice = string | { readonly tla: string; readonly pluscal?: string };

export function adviceAt(
  origin: Origin | undefined,
  advice: Advice | undefined,
): string | undefined {
  if (typeof advice !== 'object') return advice;
  return isInAlgorithm(origin) ? advice.pluscal : advice.tla;
}

const macroCallNote = (line: number): string => `The macro is called in line ${line}.`;

/**
 * `range` refers to `text`, the module as it was checked. A line that a message cites must already
 * be one of the user's file.
 */
export function diagnosticAt(
  file: string,
  text: string | undefined,
  range: SourceRange & { readonly origin?: Origin | undefined },
  {
    fix: advice,
    notes = [],
    ...rest
  }: Omit<Diagnostic, 'fix'> & { readonly fix?: Advice | undefined },
): Diagnostic {
  const map = text === undefined ? undefined : moduleMapOf(text);
  const origin = map === undefined ? range.origin : map.originOf(range);
  const fix = adviceAt(origin, advice);
  const call = origin?.callLine ? [macroCallNote(origin.callLine)] : [];
  const writtenFile = origin?.module ? file.replace(/\w+(?=\.tla$)/, origin.module) : file;
  return {
    ...rest,
    ...excerptAt(writtenFile, map?.shownText ?? text, origin ?? range),
    ...(origin?.callLine && { callLine: origin.callLine }),
    ...(notes.length + call.length > 0 && { notes: [...notes, ...call] }),
    ...(fix !== undefined && { fix }),
  };
}
