/**
 * Formats the results of the `combinations` entries in models.json. An entry lists alternative
 * values for constants. Its report says which pairs and triples of alternatives are covered by none
 * of the models listed in models.json, and how far the models generated to cover them were
 * searched. The "narrowest" model uses the first alternative of each constant.
 */
import { formatColumns } from './columns.ts';
import { formatInteger } from '../../base/text/quantities.ts';
import type { GeneratedModel, TupleCoverage } from '../../results/schemas/combinationsReport.ts';
import { modelLabel, type CombinationsFacts } from '../../results/model/combinations.ts';

const tuplesShownMax = 20;

function generatedSummary(generated: readonly GeneratedModel[]): string {
  if (generated.length === 0) return 'no model to generate';
  const withStatus = (...statuses: readonly GeneratedModel['status'][]): GeneratedModel[] =>
    generated.filter(({ status }) => statuses.includes(status));
  const depths = withStatus('partial').map(({ depth }) => depth);
  const [minDepth, maxDepth] = [Math.min(...depths), Math.max(...depths)];
  const parts = [
    [withStatus('violation', 'error', 'unknown'), 'failed'],
    [withStatus('complete'), 'complete'],
    [
      withStatus('partial'),
      `to depth ${minDepth === maxDepth ? minDepth : `${minDepth}-${maxDepth}`}`,
    ],
    [withStatus('invalid'), 'against an ASSUME'],
    [withStatus('not-searched'), 'not searched'],
  ] as const;
  const counts = parts
    .filter(([models]) => models.length > 0)
    .map(([models, description]) => `${formatInteger(models.length)} ${description}`);
  return `${formatInteger(generated.length)} generated: ${counts.join(', ')}`;
}

/** A one-line summary of one entry, or of all entries of a project. */
export function combinationsSummary(reports: readonly CombinationsFacts[]): string {
  const uncovered = (kind: 'pairs' | 'triples'): string =>
    `${formatInteger(reports.reduce((sum, report) => sum + report[kind].uncovered, 0))} ${kind}`;
  const models = generatedSummary(reports.flatMap(({ generated }) => generated));
  return `${uncovered('pairs')} and ${uncovered('triples')} in no listed model; ${models}`;
}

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
    ...tuples('pairs', report.pairs),
    ...tuples('triples', report.triples),
    ...(rows.length === 0
      ? []
      : formatColumns([['search', 'states', 'depth', 'model'], ...rows], { rightAligned: [1, 2] })),
  ].join('\n');
}
