/**
 * Formats an outcome as a compiler would, so that an editor can list each problem at its line:
 *
 *     specs/Lock.tla:42:21: error: lin is not defined
 *         42 |   /\ holder' = Head(lin)
 *
 * Errors, warnings and false invariants are placed at their line in the spec. A failed replay is
 * placed at the line of the spec that it quotes, or else at the binding's file. An exception in
 * TypeScript or JavaScript is placed at the first stack frame that is in the project.
 *
 * Invariant: the details of a problem are indented, so text from a spec or from code cannot start
 * another problem. The task that `bisim init` writes matches only lines that are not indented.
 */
import { escapeControlCharacters, locationPrefix } from '../../base/errors/diagnostic.ts';
import type { Outcome } from '../../report/outcomes/outcome.ts';
import { verdictWordOf } from '../../report/text/outcomeText.ts';
import { terminalText } from '../../report/text/terminalText.ts';
import { annotationsOf, type Annotation } from './annotations.ts';

const lineBreak = /[\n\u2028\u2029]/;

export function editorProblems(outcome: Outcome): string {
  const verdict = `${verdictWordOf(outcome.exitCode, outcome.isExplanation)} (exit ${outcome.exitCode})`;
  return terminalText([...annotationsOf(outcome).flatMap(problemLines), verdict, ''].join('\n'));
}

function problemLines({ severity, title, summary, details, place }: Annotation): string[] {
  const { file, line = 1, column = 1 } = place;
  // An editor shows only this line, so it has the whole summary.
  const heading = `${locationPrefix({ file, line, column })}${severity}: ${summary}`;
  const lines = [`in ${title}`, ...details].flatMap((each) => each.split(lineBreak));
  return [
    escapeControlCharacters(heading)
      .split(lineBreak)
      .map((part) => part.trim())
      .join(' '),
    ...lines.map((each) => `  ${each}`.trimEnd()),
  ];
}
