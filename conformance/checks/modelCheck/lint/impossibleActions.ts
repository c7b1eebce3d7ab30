/** Explains an action that was never taken, if its text has a forgotten prime or a similar mistake. */
import { basename } from 'node:path';
import { assignmentsOf } from '../../../tla/spec/mistakes/modelContext.ts';
import type { SpecTexts } from '../../../tla/spec/mistakes/specTexts.ts';
import type { Lint } from '../checkTypes.ts';
import type { ModelTerms } from './modelTerms.ts';
import type { SearchResult } from '../searchResult.ts';

export function impossibleActions(
  { reader: { syntax }, cfg }: ModelTerms,
  texts: SpecTexts,
  { coverage }: SearchResult,
): Lint[] {
  const neverTaken = coverage
    .filter(({ generated }) => generated === 0)
    .map(({ action }) => action);
  if (neverTaken.length === 0) return [];
  const contradictions = assignmentsOf({ syntax, texts, cfg }, 'next')?.contradictions() ?? [];
  return contradictions
    .filter(({ actions }) => actions.some((name) => neverTaken.includes(name)))
    .map(({ diagnostic: { message, file = '', fix = '', ...range } }) => {
      const { line = 0, column = 0, endLine = line, endColumn = column } = range;
      const span = { module: basename(file, '.tla'), line, column, endLine, endColumn };
      return { message, fix, span };
    });
}
