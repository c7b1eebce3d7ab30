/** Locates a diagnostic in the file that the user wrote, and words its advice for PlusCal there. */
import { excerptAt, type Diagnostic, type SourceRange } from '../../base/errors/diagnostic.ts';
import { algorithmMapOf } from './algorithmMap.ts';
import { isInAlgorithm, type Origin } from './origin.ts';

const outside = 'above the algorithm or, if it uses variables, in the define block';

/** How an algorithm writes what advice names in TLA+. */
const counterparts: readonly (readonly [RegExp, string])[] = [
  [/(\w+)' = \[\1 EXCEPT !(\S+) = ([^\]]*)\]/g, '$1$2 := $3'],
  [/(\w+)' = /g, '$1 := '],
  [/\bInit or the last step that changed it/g, 'its initial value or the last assignment to it'],
  [/(Pick an element) with \\E (\w+ \\in .*?) : …/g, '$1 with the statement `with $2`'],
  [/\bunder CONSTANTS or VARIABLES\b/g, "under CONSTANTS or the algorithm's variables"],
  [/\b(to|under) VARIABLES\b/g, "$1 the algorithm's variables"],
  [
    /\b([Dd]efine \w+|Move that definition) above (this line|its first use|line \d+)/g,
    `$1 ${outside}`,
  ],
  [
    /\bMove that declaration above line \d+/g,
    'Move a constant above the algorithm, or a variable to its global variables',
  ],
  [/\bbind it with \\E or as a parameter\b/g, 'bind it in a `with` statement'],
  [/^Bind it \(\\E (\w+) .*/g, "Add $1 to the algorithm's variables, or bind it: with $1 \\in S."],
];

/** What only a translation has. A sentence that still mentions it cannot be followed. */
const translationTerms = /\b(?:conjuncts?|UNCHANGED|Init|primes?|[WS]F_\w+)\b|\w' /;

function adviceForAlgorithm(fix: string): string | undefined {
  // This advice quotes a corrected line of the algorithm.
  if (/\bWrite(?: in line \d+)?: /.test(fix)) return fix;
  const reworded = counterparts.reduce((text, [tla, pluscal]) => text.replace(tla, pluscal), fix);
  const sentences = reworded
    .split(/(?<=\.) (?=[A-Z])/)
    .filter((each) => !translationTerms.test(each));
  return sentences.length === 0 ? undefined : sentences.join(' ');
}

export const macroCallNote = (line: number): string => `The macro is called in line ${line}.`;

/** `text` is the module as it was checked, to which `range` and "line N" in the messages refer. */
export function diagnosticAt(
  file: string,
  text: string | undefined,
  range: SourceRange & { readonly origin?: Origin | undefined },
  { fix: advice, notes = [], ...rest }: Diagnostic,
): Diagnostic {
  const map = text === undefined ? undefined : algorithmMapOf(text);
  const origin = map === undefined ? range.origin : map.originOf(range);
  const renumber = (sentence: string): string =>
    sentence.replace(/(?<=\b[Ll]ine )\d+\b(?!, col| of \w+\.)/g, (line) =>
      String(map?.writtenLine(Number(line)) ?? line),
    );
  const fix = advice !== undefined && isInAlgorithm(origin) ? adviceForAlgorithm(advice) : advice;
  const call = origin?.callLine ? [macroCallNote(origin.callLine)] : [];
  return {
    ...rest,
    message: renumber(rest.message),
    ...excerptAt(file, map?.shownText ?? text, origin ?? range),
    ...(notes.length + call.length > 0 && { notes: [...notes.map(renumber), ...call] }),
    ...(fix !== undefined && { fix: renumber(fix) }),
  };
}
