/** Sums up the report on a cluster: the work that was done, and why it did not pass. */
import { counted } from '../../base/text/quantities.ts';
import { quoting, type Problem } from '../../results/problem.ts';
import type { FuzzFailure, FuzzReport } from '../../results/schemas/fuzzReport.ts';

export function fuzzWork({ runs, events, seed, shard }: FuzzReport): string {
  const work = [counted(runs, 'run'), counted(events, 'event')];
  return `${work.join(', ')}, seed ${seed}${shard === null ? '' : `, shard ${shard}`}`;
}

/** The list is empty if the verdict is ok. `file` exports the cluster. */
export function clusterProblems(
  report: FuzzReport,
  subject = report.cluster,
  file?: string,
): Problem[] {
  const { failure, reason } = report;
  const common = {
    severity: 'error',
    subject,
    places: file === undefined ? [] : [{ file }],
  } as const;
  if (failure === undefined)
    return reason === null
      ? []
      : [{ ...common, kind: 'inconclusive', ...quoting(reason), restatesGap: true }];
  const { kind, summary, falseConjunct: at, thrownAt, repeat } = failure;
  const rulePlaces = at === undefined ? [] : [{ file: at.file, line: at.line, column: at.column }];
  return [
    {
      ...common,
      kind,
      summary: quoting(summary).summary,
      // The fault is in the nodes' code, and the rule may be one that Bisim ships.
      places: [...(thrownAt ? [thrownAt] : common.places), ...rulePlaces],
      detail: { type: 'cluster', report, failure },
      next: [nextStep(failure)],
      repeat,
    },
  ];
}

function nextStep({ name, saved }: FuzzFailure): string {
  const saving = saved === undefined ? ' To save the failure, use bisim fuzz --save FOLDER.' : '';
  return `Correct the nodes' code for this schedule.${saving}\n  To look past this failure, use --waive ${name}, or list it in waivers.`;
}
