/** The sections of the HTML report that list the errors and the warnings of a run. */
import { listedProblems } from '../../../report/outcomes/listedProblems.ts';
import type { Outcome } from '../../../report/outcomes/outcome.ts';
import { adviceLines, problemParts, problemText } from '../../../report/text/problemText.ts';
import { markup, noMarkup, truncateText, type Markup } from '../../../report/viewer/markup.ts';
import { isError, type Problem } from '../../../results/problem.ts';
import type { Section } from './section.ts';

const textMax = 20_000;
const expandedErrorsMax = 3;

/** Below a drawn trace or timeline, the errors start collapsed, because they repeat it as text. */
export function errorSections(outcome: Outcome, followsDrawing: boolean): Section[] {
  const errors = listedProblems(outcome)
    .map(({ problem }) => problem)
    .filter(isError);
  const items = errors.map((error, index) => {
    const { subject, summary } = error;
    const title = subject === undefined ? summary : `${subject}: ${summary}`;
    // No drawing shows the user's own text, such as the failure of a harness.
    const isRepeated = followsDrawing && error.detail?.type !== 'quoted';
    return item(title, error, !isRepeated && index < expandedErrorsMax);
  });
  return listSections('problems', 'Problems', items);
}

/** A warning may mean that the wrong thing was checked. One that checks share is listed once. */
export function warningSections(outcome: Outcome): Section[] {
  const warnings = listedProblems(outcome).filter(({ problem }) => problem.severity === 'warning');
  const items = [...Map.groupBy(warnings, ({ problem }) => problemText(problem)).values()].map(
    (alike) => {
      const { problem } = alike[0]!;
      const names = new Set(alike.map(({ reportCase }) => reportCase.name));
      return item(`${[...names].join(', ')}: ${problemParts(problem).heading}`, problem, true);
    },
  );
  return listSections('warnings', 'Warnings', items);
}

function item(title: string, problem: Problem, isOpen: boolean): Markup {
  const first = truncateText(title, textMax);
  const body = truncateText(problemParts(problem).body.join('\n'), textMax);
  const rest = [body, ...adviceLines(problem)].filter((part) => part !== '').join('\n');
  if (rest === '') return markup`<li><p class="first">${first}</p></li>\n`;
  return markup`<li><details${isOpen ? markup` open` : noMarkup}><summary class="first">${first}</summary><pre>${rest}</pre></details></li>\n`;
}

function listSections(id: string, title: string, pieces: readonly Markup[]): Section[] {
  if (pieces.length === 0) return [];
  const frame = (list: readonly Markup[]): Markup => markup`<ol class="problems">${list}</ol>`;
  return [{ id, title, count: pieces.length, pieces, frame, pluralNoun: id }];
}
