// Some operators of the CommunityModules exist only as Java code, with a placeholder such as TRUE
// for a definition. TLC would evaluate the placeholder without a warning, so the staged copy of each
// fails with the operator's name instead. Where the Java code is loaded, no definition is evaluated.

import { withoutComments } from '../sources/specText.ts';
import type { TlcReading } from './result.ts';

const placeholders: ReadonlyMap<string, readonly string[]> = new Map([
  ['CSV', ['CSVRead', 'CSVRecords', 'CSVWrite', 'CSVWriteRecord']],
  ['GraphViz', ['DotDiGraph']],
  [
    'IOUtils',
    [
      'atoi',
      'Deserialize',
      'Serialize',
      'IODeserialize',
      'IOSerialize',
      'IOEnv',
      'IOExec',
      'IOExecTemplate',
      'IOEnvExec',
      'IOEnvExecTemplate',
    ],
  ],
  [
    'Json',
    [
      'JsonDeserialize',
      'JsonSerialize',
      'ndJsonDeserialize',
      'ndJsonSerialize',
      'ToJson',
      'ToJsonArray',
      'ToJsonObject',
    ],
  ],
  ['Statistics', ['ChiSquare']],
  ['SVG', ['NodeOfRingNetwork', 'NodesOfDirectedMultiGraph', 'SVGElemToString']],
  [
    'TLCExt',
    [
      'AssertError',
      'CounterExample',
      'PickSuccessor',
      'TLCDefer',
      'TLCEvalDefinition',
      'TLCFP',
      'TLCModelValue',
      'ToTrace',
      'Trace',
    ],
  ],
]);

export const isPlaceholder = (module: string, name: string): boolean =>
  placeholders.get(module)?.includes(name) === true;

const placeholderBody =
  /^\s*(?:TRUE\b|FALSE\b|CHOOSE \w+ ?(?::|\\in (?:Int\b|Nat\b|STRING\b|\[))|\d|""|<< ?>>|\{ ?\}|\[ ?x \|-> 0|IF DOMAIN value = \{\})/;

const mark = 'whose Java code is not loaded';

/** The modules that `guardPlaceholders` may change. */
export const guardedModules: readonly string[] = [...placeholders.keys(), 'SequencesExt'];

/**
 * The definition of SetToSeq searches all functions into the set, which TLC gives up at eight
 * elements. This returns what that search and the Java code return: the elements in TLC's order.
 */
const setToSeq = (set: string): string =>
  String.raw`LET BisimSeq[BisimSet \in SUBSET ${set}] == IF BisimSet = {} THEN <<>> ELSE ` +
  String.raw`LET BisimFirst == CHOOSE BisimEach \in BisimSet : TRUE ` +
  String.raw`IN <<BisimFirst>> \o BisimSeq[BisimSet \ {BisimFirst}] IN BisimSeq[${set}]`;

/** Keeps every line number. */
export function guardPlaceholders(module: string, text: string): string {
  if (module === 'SequencesExt') {
    const search =
      /CHOOSE f \\in \[1 ?\.\. ?Cardinality\((\w+)\) -> \1\] ?: IsInjective\(f\)(?=\s*\n\s*(?:\w|\(\*|\\\*|====))/;
    if (!/\bSequences\b/.test(text)) return text;
    return text.replace(search, (_, set: string) => setToSeq(set));
  }
  const names = placeholders.get(module);
  if (names === undefined) return text;
  const head = new RegExp(String.raw`^[ \t]*(${names.join('|')})\s*(?:\([\w\s,()]*\)\s*)?==`, 'gm');
  return text.replace(head, (whole, name: string, at: number) => {
    // A user's own module of this name may have a real definition.
    if (!placeholderBody.test(withoutComments(text.slice(at + whole.length)))) return whole;
    return `${whole} IF "${name} of module ${module}, ${mark}" = TRUE THEN TRUE ELSE`;
  });
}

/** The operator, as "CSVRead of module CSV", whose guard this text quotes. */
function missingJavaCode(text: string): string | undefined {
  if (!text.includes(mark)) return undefined;
  return new RegExp(String.raw`\b(\w+ of module \w+), ${mark}`).exec(text)?.[1];
}

/** A run that stopped at a placeholder is inconclusive: the spec is not wrong. */
export function stoppedAtPlaceholder(reading: TlcReading): TlcReading | undefined {
  const operator = missingJavaCode(reading.message ?? '');
  if (operator === undefined) return undefined;
  const message = `${operator} cannot be evaluated: its TLA+ definition is only a placeholder for Java code, which is not loaded.`;
  return { ...reading, verdict: 'unknown', kind: 'unsupported', message };
}
