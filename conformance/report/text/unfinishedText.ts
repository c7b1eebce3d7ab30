/** Describes how far an unfinished search came, and which variables make the model large. */
import type { StateProfile, VariableGrowth } from '../../tla/tlc/result.ts';
import { formatColumns } from './columns.ts';
import { formatInteger } from '../../base/text/quantities.ts';

const rowsMax = 10;

function growthText({ measure, largest }: VariableGrowth): string {
  const label = measure === 'size' ? 'size' : 'largest integer';
  return `${label} ${largest.map(formatInteger).join(' → ')}`;
}

export function profileLines({ variables, sampled }: StateProfile, distinct: number): string[] {
  const shown = variables.filter(({ growth }, i) => i < rowsMax || growth);
  const rows = shown.map(({ name, values, growth }) => [
    name,
    formatInteger(values),
    growth ? growthText(growth) : '',
  ]);
  const isGrowing = shown.some(({ growth }) => growth);
  const header = [
    'variable',
    'distinct values',
    isGrowing ? 'growth as the search went deeper' : '',
  ];
  const omitted = variables.length - shown.length;
  return [
    '',
    ...formatColumns([header, ...rows], { rightAligned: [1] }),
    ...(omitted > 0 ? [`  and ${omitted} with fewer values (--json has them)`] : []),
    ...(sampled < distinct ? [`  in a sample of ${formatInteger(sampled)} states`] : []),
  ];
}
