import type { MutantRow } from './schemas/mutateReport.ts';

/** These operators leave a placeholder, such as `;` or `...{}`, which does not explain itself. */
const remarkByOperator: Readonly<Record<string, string>> = {
  'drop-statement': '(the statement is removed)',
  'drop-property': '(the field is removed)',
  'drop-field': '(the field is removed)',
};

/** A mutant's edit, which its problem and the text of its gap quote. */
export function mutantDiffText({
  kind,
  operator,
  before,
  after,
}: Pick<MutantRow, 'kind' | 'operator' | 'before' | 'after'>): string {
  const remark = kind === 'code' ? remarkByOperator[operator] : undefined;
  const rest = /^(;|\.\.\.\{\},?)$/.test(after) ? '' : `${after}  `;
  const result = remark === undefined ? after : `${rest}${remark}`;
  return `${before.replace(/^/gm, '- ')}\n${result.replace(/^/gm, '+ ')}`;
}
