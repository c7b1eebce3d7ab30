/**
 * Formats an outcome as a compiler would, so that an editor can list each problem at its line:
 *
 *     specs/Lock.tla:42:21: error: lin is not defined
 *         42 |   /\ holder' = Head(lin)
 *
 * Invariant: the details of a problem are indented, so text from a spec or from code cannot start
 * another problem. The task that `bisim init` writes matches only lines that are not indented.
 */
import { escapeControlCharacters, locationPrefix } from '../../base/errors/diagnostic.ts';
import type { Outcome } from '../../report/outcomes/outcome.ts';
import { verdictWordOf } from '../../report/text/outcomeText.ts';
import { terminalText } from '../../report/text/terminalText.ts';
import { annotationsOf, type Annotation } from './annotations.ts';

export function editorProblems(outcome: Outcome): string {
  const verdict = `${verdictWordOf(outcome.exitCode)} (exit ${outcome.exitCode})`;
  return terminalText([...annotationsOf(outcome).flatMap(problemLines), verdict, ''].join('\n'));
}

/** A message may start with its own place and severity, as in `Lock.tla:4:2: error: `. */
const ownPrefix = /^(.+?\.(tla|cfg):\d+:\d+: )?((error|warning|note): )?/;

function problemLines({ severity, title, text, place }: Annotation): string[] {
  // An editor shows only the summary, so one that ends in a colon takes the next line along.
  const [summary = '', ...details] = text.replace(/^(.*:)\n/, '$1 ').split('\n');
  const { file, line = 1, column = 1 } = place;
  const heading =
    file === undefined
      ? `${severity}: ${summary.replace(ownPrefix, '$1')}`
      : `${locationPrefix({ file, line, column })}${severity}: ${summary.replace(ownPrefix, '')}`;
  return [
    escapeControlCharacters(heading).replaceAll('\n', ' '),
    ...[`in ${title}`, ...details].map((each) => `  ${each.replaceAll('\n', ' ')}`.trimEnd()),
  ];
}
