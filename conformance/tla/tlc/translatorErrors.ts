/** Turns an error of the PlusCal translator into a diagnostic. */
import { excerptAt, type Excerpt, type SourceRange } from '../../base/errors/diagnostic.ts';
import { diagnosedError, type UsageError } from '../../base/errors/usageError.ts';
import { closestName } from '../../base/text/closestName.ts';
import { findDeclaration } from '../modules/algorithmVariables.ts';
import { explainStatement } from './statementMistakes.ts';
import type { TranslatorFault } from '../modules/translatorFaults.ts';
import { moduleMapOf } from '../modules/moduleMap.ts';

const placePattern = /,?\s*(?:\b(?:found )?(?:at|in|on) )?\bline (\d+)(?:, column (\d+))?/g;

function writtenExcerpt(file: string, text: string, range: SourceRange): Excerpt {
  const map = moduleMapOf(text);
  return excerptAt(file, map?.writtenText ?? text, map?.originOf(range) ?? range);
}

/**
 * The translator's message follows "Unrecoverable error", and has the location somewhere in it. Of
 * several such messages, the last has the location.
 */
export function translationError(file: string, text: string, output: string): UsageError {
  const report = output
    .replace(/^pcal\.trans .*/m, '')
    .split('Unrecoverable error:')
    .at(-1)!
    .replace(/\s+/g, ' ')
    .replace(/^\s*-- /, '');
  const [first, ...others] = [...report.matchAll(placePattern)];
  const message = report
    .replace(placePattern, '')
    .replace(/ at the following locations?:/, '')
    .replace(/`([^'` ]+)'/g, '$1')
    .replace(/[\s.,:]+$/, '')
    .trim();
  const place = first && { line: Number(first[1]), column: Number(first[2] ?? 1) };
  const map = moduleMapOf(text);
  const otherLines = [
    ...new Set(others.map(([, line]) => map?.writtenLine(Number(line)) ?? line!)),
  ];
  const mistake = place && explainStatement(message, text, place);
  return diagnosedError('pluscal', {
    severity: 'error',
    message: `the PlusCal algorithm cannot be translated: ${mistake?.message ?? message}`,
    ...(place ? writtenExcerpt(file, text, mistake?.place ?? place) : { file }),
    ...(otherLines.length > 0 && { notes: [`See also line ${otherLines.join(', ')}.`] }),
    fix:
      mistake?.fix ??
      misspelling(message, text) ??
      adviceByPattern.find(([each]) => each.test(message))?.[1] ??
      generalAdvice,
  });
}

export function reservedNameError(file: string, text: string, name: string): UsageError {
  const place = findDeclaration(text, name);
  return diagnosedError('pluscal', {
    severity: 'error',
    message: `PlusCal reserves the name ${name}, so the translation does not do what the algorithm says`,
    ...(place ? writtenExcerpt(file, text, place) : { file }),
    fix: `Rename the variable ${name}.`,
  });
}

export function mistranslationError(
  file: string,
  text: string,
  { place, effect, wayAround }: TranslatorFault,
): UsageError {
  return diagnosedError('pluscal', {
    severity: 'error',
    message: `the PlusCal translator would ${effect}`,
    ...writtenExcerpt(file, text, { line: place.line, column: place.col }),
    fix: wayAround,
  });
}

/** For a name that the message says is unknown: a pattern that finds the known names of its kind. */
const knownNames: readonly (readonly [unknown: RegExp, known: RegExp])[] = [
  [/non-existent label (\w+)/, /(\w+)\s*:(?!=)/g],
  [/non-existent procedure (\w+)/, /\bprocedure\s+(\w+)/g],
  [/Macro (\w+) undefined/, /\bmacro\s+(\w+)/g],
  [/undeclared variable (\w+)/, /(?:\bvariables?|[,;])\s+(\w+)\s*(?=[=,;]|\\in)/g],
];

function misspelling(message: string, text: string): string | undefined {
  for (const [unknown, known] of knownNames) {
    const name = unknown.exec(message)?.[1];
    if (name === undefined) continue;
    const names = [...text.matchAll(known)]
      .map(([, each]) => each!)
      .filter((each) => each !== name);
    const similar = closestName(name, names);
    return similar && `Did you mean ${similar}?`;
  }
  return undefined;
}

const generalAdvice =
  'Correct the algorithm at that location. If the line looks right, check that the statement before it ends with a semicolon.';

const closeBlocks =
  'Close each block above with its own end: end if; end while; end either; end with; end define; end macro; end procedure; end process; end algorithm. In C syntax, check the braces.';

const adviceByPattern: readonly (readonly [RegExp, string])[] = [
  [
    /label may not appear in a macro|Macro .* (label|while)|macro body/i,
    'A macro is part of one step, so it has no label, while, call or return. Make it a procedure, or move this to where it is used.',
  ],
  [
    /label .*\bwith\b|\bwith\b.* label/i,
    'The body of a with is part of one step. Store the chosen value in a variable, and go on after the with.',
  ],
  [
    /Missing labels?|must have a label|needs a label|Multiple assignment/i,
    'Put a label, such as Step:, before this statement. One is needed at the start of a process, on a while, after a call, goto or a branch that contains a label, and before a second assignment to the same variable, unless || joins the two.',
  ],
  [/Expected ":=" but found "(begin|variables?|process|procedure|macro)"/, closeBlocks],
  [/Expected ":="/, 'An assignment is written x := e; and a condition to wait for, await e;'],
  [
    /Missing [`"]?;|Expected ";"/,
    'End the previous statement or declaration, usually in the line above, with a semicolon.',
  ],
  [
    /Expected "(then|do)"/,
    'Write if condition then …, while condition do …, or with x \\in S do ….',
  ],
  [/variable (pc|stack) redefined/, 'PlusCal reserves that name. Rename the variable.'],
  [/Label \w+ redefined/, 'Give each label of a process its own name.'],
  [/undeclared variable/i, 'Declare it after `variables`, or correct its name.'],
  [/non-existent label/, 'Name a label of this process or procedure, or Done.'],
  [
    /non-existent procedure/,
    'Declare the procedure before the processes. A macro is used without `call`.',
  ],
  [
    /Macro \w+ undefined/,
    'Write `call` before a procedure, or declare the macro before the procedures and processes.',
  ],
  [/wrong number of arguments/, 'Pass one argument for each parameter of its declaration.'],
  [/unmatched|Unmatched/, 'Correct the brackets of the expression before this place.'],
  [
    /Expected "[{}]"/,
    'Give each { above its }, and end each statement but the last of a block with a semicolon.',
  ],
  [/Unterminated string/, 'Add the " that is missing in this line.'],
  [/Expected "(end|if|while|either|with|process|procedure|macro|define|algorithm)"/, closeBlocks],
];
