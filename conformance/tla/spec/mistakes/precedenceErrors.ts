/** Explains SANY's complaint about two operators of which neither binds tighter. */
import type { Diagnostic } from '../../../base/errors/diagnostic.ts';
import type { ModuleText, Token } from './moduleText.ts';

/** Undefined if SANY's `message` is about something else. */
export function explainPrecedence(
  module: ModuleText,
  token: Token,
  message: string,
): Diagnostic | undefined {
  const [, left, right] = /conflict between ops (\S+) in block .* and (\S+)\.$/.exec(message) ?? [];
  if (left === undefined || right === undefined) return undefined;
  const isJunction = (name: string): boolean => name === '\\land' || name === '\\lor';
  if (isJunction(left) && isJunction(right)) {
    const above = module.lines[token.line - 2] ?? '';
    const nestedColumn = /^[^\\/]*(?:\/\\|\\\/) *(?=\/\\|\\\/)/.exec(above)?.[0].length;
    const hasSibling = nestedColumn !== undefined && above.startsWith(token.text, nestedColumn);
    const alignment = hasSibling
      ? `If it continues the ${token.text} list of line ${module.writtenLine(token.line - 1)}, move it to column ${module.writtenColumn({ line: token.line - 1, column: nestedColumn + 1 })}. `
      : '';
    const fix = module.startsLine(token)
      ? alignment +
        'The bullets of a list are all /\\ or all \\/, in one column. Align this one with its list, use the same symbol, or indent it under a bullet of the other kind.'
      : 'Add parentheses: (A /\\ B) \\/ C, or A /\\ (B \\/ C). In a list, put the bullets in one column.';
    return module.error(token, '/\\ and \\/ are mixed, and neither binds tighter', fix);
  }
  const isComparison = (name: string): boolean => /^(\\[lg]eq|[<>=]|\/=|\\in)$/.test(name);
  const before = module.after(token, -1)!;
  if (isComparison(left) && isComparison(right)) {
    const fix =
      left === '=' && before.text === "'"
        ? {
            tla: `Put the value in parentheses: ${module.after(before, -1)!.text}' = (…).`,
            pluscal: `Put the value in parentheses: ${module.after(before, -1)!.text} := (…).`,
          }
        : 'Join two comparisons with /\\, as in a < b /\\ b < c; or add parentheses.';
    return module.error(token, 'comparisons cannot be chained', fix);
  }
  const problem = `it is ambiguous whether ${left} or ${right} applies first`;
  const example = /^(\[\]|<>)$/.test(left) ? ` around the formula: ${left}(…)` : '';
  return module.error(token, problem, `Add parentheses${example}.`);
}
