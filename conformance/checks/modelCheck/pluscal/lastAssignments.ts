/** Finds the statements of an algorithm that may have made a property false in the last step. */
import { isQuotable, writtenSpan } from '../../../tla/modules/origin.ts';
import { descendants } from '../../../tla/spec/mistakes/assignments.ts';
import type { TextAt } from '../../../tla/spec/sourceText.ts';
import { spanOf, type SpecSyntax } from '../../../tla/spec/syntax.ts';
import type { QuotedConjunct } from '../../../tla/value/conjunct.ts';
import type { SearchResult } from '../searchResult.ts';

const assignmentsMax = 4;

/** Lists the assignments, under the last step's label, to changed variables that the conjunct names. */
export function withLastAssignments(
  conjunct: QuotedConjunct,
  trace: NonNullable<SearchResult['trace']>,
  syntax: SpecSyntax,
  textAt: TextAt,
): QuotedConjunct {
  const [before, last] = [trace.at(-2), trace.at(-1)];
  const body = last?.action === undefined ? undefined : syntax.named(last.action)?.body;
  if (!before || !last || !body) return conjunct;
  const names = new Set(conjunct.text.match(/\w+/g));
  const assignments = [...descendants(body)].flatMap((element) => {
    const span = spanOf(element);
    const [left] = syntax.operator(element)?.name === '=' ? syntax.operands(element) : [];
    if (!left || syntax.operator(left)?.name !== "'" || !isQuotable(span.origin)) return [];
    const variable = syntax.operator(syntax.operands(left)[0]!)?.name ?? '';
    const value = last.state[variable];
    if (!names.has(variable) || value === undefined || value === before.state[variable]) return [];
    const written = writtenSpan(span);
    const text = textAt(written).replaceAll(/\s+/g, ' ').trim();
    // A statement that assigns a string which the variable lacks is in a branch that was not taken.
    const literal = /:= ("\w*")$/.exec(text)?.[1];
    if (!text.includes(':=') || (literal !== undefined && !value.includes(literal))) return [];
    return [{ text, file: `${written.module}.tla`, line: written.line, column: written.column }];
  });
  // A macro can be called twice in one step.
  const distinct = new Map(assignments.map((each) => [`${each.line}:${each.column}`, each]));
  return distinct.size === 0
    ? conjunct
    : { ...conjunct, assignments: [...distinct.values()].slice(0, assignmentsMax) };
}
