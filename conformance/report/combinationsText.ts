/** Formats the results of `combinations` entries. An unfinished search is never called complete. */
import { columns, grouped } from './columns.ts';
import type {
  CombinationsReport,
  GeneratedModel,
  TupleCoverage,
} from './schemas/combinationsReport.ts';

const tuplesShownMax = 20;

function generatedSummary(generated: readonly GeneratedModel[]): string {
  if (generated.length === 0) return 'no model to generate';
  const having = (...statuses: readonly GeneratedModel['status'][]): GeneratedModel[] =>
    generated.filter(({ status }) => statuses.includes(status));
  const depths = having('partial').map(({ depth }) => depth);
  const [least, most] = [Math.min(...depths), Math.max(...depths)];
  const parts = [
    [having('violation', 'error', 'unknown'), 'failed'],
    [having('complete'), 'complete'],
    [having('partial'), `to depth ${least === most ? least : `${least}-${most}`}`],
    [having('invalid'), 'against an ASSUME'],
    [having('not-searched'), 'not searched'],
  ] as const;
  const counts = parts
    .filter(([models]) => models.length > 0)
    .map(([models, what]) => `${grouped(models.length)} ${what}`);
  return `${grouped(generated.length)} generated: ${counts.join(', ')}`;
}

/** A one-line summary of one entry, or of all entries of a project. */
export function combinationsSummary(reports: readonly CombinationsReport[]): string {
  const uncovered = (kind: 'pairs' | 'triples'): string =>
    `${grouped(reports.reduce((sum, report) => sum + report[kind].uncovered, 0))} ${kind}`;
  const models = generatedSummary(reports.flatMap(({ generated }) => generated));
  return `${uncovered('pairs')} and ${uncovered('triples')} in no listed model; ${models}`;
}

export function tupleSummary({ total, uncovered, complete, partial }: TupleCoverage): string {
  const missing = `${grouped(uncovered)} of ${grouped(total)} in no listed model`;
  if (uncovered === 0) return missing;
  return `${missing}; ${grouped(complete)} of them searched completely, ${grouped(partial)} partially`;
}

export const modelLabel = ({ alternatives }: GeneratedModel): string =>
  alternatives.join('; ') || '(narrowest)';

export const combinationsWarnings = ({ unchecked }: CombinationsReport): string[] =>
  unchecked.length === 0
    ? []
    : [`generated models do not check the liveness of ${unchecked.join(', ')}`];

/** Lists the uncovered pairs and triples, and each model that was searched. */
export function combinationsDetails(report: CombinationsReport): string {
  const tuples = (title: string, coverage: TupleCoverage): string[] => {
    if (coverage.total === 0) return [];
    const { list } = coverage;
    const more = list.length - tuplesShownMax;
    return [
      `  ${title}: ${tupleSummary(coverage)}`,
      ...list.slice(0, tuplesShownMax).map((tuple) => `    ${tuple.join('; ')}`),
      ...(more > 0 ? [`    and ${grouped(more)} more: see --json or the HTML report`] : []),
    ];
  };
  const rows = report.generated
    .filter(({ status }) => status !== 'not-searched')
    .map((model) => [
      model.status,
      grouped(model.distinct),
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
      : columns([['search', 'states', 'depth', 'model'], ...rows], { right: [1, 2] })),
  ].join('\n');
}
