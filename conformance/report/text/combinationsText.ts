/**
 * Formats the results of the `combinations` entries in models.json. An entry lists alternative
 * values for constants. Its report says which pairs and triples of alternatives are covered by none
 * of the models listed in models.json, and how far the models generated to cover them were
 * searched. The "narrowest" model uses the first alternative of each constant.
 */
import { formatColumns } from './columns.ts';
import { counted, formatInteger } from '../../base/text/quantities.ts';
import type { GeneratedModel, TupleCoverage } from '../../results/schemas/combinationsReport.ts';
import { modelLabel, type CombinationsFacts } from '../../results/model/combinations.ts';

const tuplesShownMax = 20;

function generatedSummary(generated: readonly GeneratedModel[]): string {
  const withStatus = (...statuses: readonly GeneratedModel['status'][]): GeneratedModel[] =>
    generated.filter(({ status }) => statuses.includes(status));
  const depths = withStatus('partial').map(({ depth }) => depth);
  const [minDepth, maxDepth] = [Math.min(...depths), Math.max(...depths)];
  const failed = withStatus('violation', 'error', 'unknown');
  const parts = [
    [failed, 'failed'],
    [withStatus('complete'), 'checked in every state'],
    [
      withStatus('partial'),
      `checked to depth ${minDepth === maxDepth ? minDepth : `${minDepth}-${maxDepth}`}`,
    ],
    [withStatus('invalid'), 'ruled out by an ASSUME'],
    [
      withStatus('not-searched'),
      failed.length > 0 ? 'not checked' : 'not checked, because of the limit on states',
    ],
  ] as const;
  const counts = parts
    .filter(([models]) => models.length > 0)
    .map(([models, description]) => `${formatInteger(models.length)} ${description}`);
  return counts.join(', ');
}

/** Summarizes one entry, or all entries of a project. */
export function combinationsLines(reports: readonly CombinationsFacts[]): string[] {
  const generated = reports.flatMap((report) => report.generated);
  if (generated.length === 0) return ['no model had to be generated'];
  return [
    `${counted(generated.length, 'model')} generated for untried combinations of constants`,
    generatedSummary(generated),
  ];
}

export const combinationsSummary = (reports: readonly CombinationsFacts[]): string =>
  combinationsLines(reports).join(': ');

export function tupleSummary({ total, uncovered, complete, partial }: TupleCoverage): string {
  const missing = `${formatInteger(uncovered)} of ${formatInteger(total)} in no listed model`;
  if (uncovered === 0) return missing;
  return `${missing}; ${formatInteger(complete)} of them searched completely, ${formatInteger(partial)} partially`;
}

/** Lists the uncovered pairs and triples, and each model that was searched. */
export function combinationsDetails(report: CombinationsFacts): string {
  const tuples = (title: string, coverage: TupleCoverage): string[] => {
    if (coverage.total === 0) return [];
    const { list } = coverage;
    const omitted = list.length - tuplesShownMax;
    return [
      `  ${title}: ${tupleSummary(coverage)}`,
      ...list.slice(0, tuplesShownMax).map((tuple) => `    ${tuple.join('; ')}`),
      ...(omitted > 0
        ? [`    and ${formatInteger(omitted)} more: see --json or the HTML report`]
        : []),
    ];
  };
  const rows = report.generated
    .filter(({ status }) => status !== 'not-searched')
    .map((model) => [
      model.status,
      formatInteger(model.distinct),
      String(model.depth),
      modelLabel(model),
    ]);
  return [
    `Combinations of ${report.name}`,
    `  narrowest: ${report.narrowest.join('; ')}`,
    ...tuples('pairs of values', report.pairs),
    ...tuples('triples of values', report.triples),
    ...(rows.length === 0
      ? []
      : formatColumns([['search', 'states', 'depth', 'model'], ...rows], { rightAligned: [1, 2] })),
  ].join('\n');
}
