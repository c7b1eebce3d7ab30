/** How a mutant is judged once and then remembered, and what the report says of it. */
import type { Cache } from '../sources/cache.ts';
import { hashParts } from '../sources/contentHash.ts';
import type { Mutant } from '../model/project.ts';
import type { TaskError, TaskTools } from '../model/runContext.ts';
import { taskError } from '../model/taskError.ts';
import type { MutantVerdict } from '../mutate/specMutant.ts';
import type { MutantReport } from '../report/schemas/verifyReport.ts';

export interface Judged extends MutantVerdict {
  readonly cached: boolean;
}

/** `model` is the model or proof that must kill it. */
type NamedMutant = Pick<Mutant, 'row'> & { readonly model: { readonly name: string } };

interface Reported {
  readonly report: MutantReport;
  readonly errors: readonly TaskError[];
}

/** A mutant that cannot be run, one whose patch no longer applies say, fails the suite. */
export async function reported(
  mutant: NamedMutant,
  { signal }: TaskTools,
  judge: () => Promise<Judged>,
): Promise<Reported> {
  try {
    return { report: reportOf(mutant, await judge()), errors: [] };
  } catch (error) {
    if (signal.aborted) throw error;
    const failed = taskError(`mutant ${mutant.row.id} (${mutant.row.file})`, error);
    const judged = { verdict: 'error', reason: failed.message, cached: false, seconds: 0 } as const;
    const exit = failed.exit === 'usage' ? 'violation' : failed.exit;
    return { report: reportOf(mutant, judged), errors: [{ ...failed, exit }] };
  }
}

/** Verdicts are kept, whichever they are, except for what says nothing about the mutant. */
export async function remembered(
  cache: Cache,
  parts: readonly string[],
  { run, isSame }: { run: () => Promise<MutantVerdict>; isSame: () => boolean },
): Promise<Judged> {
  const key = hashParts(parts);
  const known = (await cache.getJson(key)) as MutantVerdict | undefined;
  if (known !== undefined) return { ...known, cached: true };
  const verdict = await run();
  if (verdict.verdict === 'killed' && isSame()) await cache.putJson(key, verdict);
  return { ...verdict, cached: false };
}

function reportOf({ row, model }: NamedMutant, judged: Judged): MutantReport {
  const { id, title, file, property } = row;
  const { verdict, reason, cached, seconds, judgedBy, breaks } = judged;
  return {
    id,
    title,
    file,
    model: model.name,
    property,
    verdict,
    reason,
    cached,
    seconds,
    ...(judgedBy && { judgedBy }),
    ...(breaks !== undefined && { breaks }),
  };
}

export function lineOf(reports: readonly MutantReport[]): string {
  const [only] = reports;
  if (only !== undefined && reports.length === 1) {
    return `${only.verdict}, ${only.reason}${only.cached ? ', cached' : ''}`;
  }
  const killed = reports.filter(({ verdict }) => verdict === 'killed').length;
  const cached = reports.length > 0 && reports.every((one) => one.cached) ? ', cached' : '';
  return `${killed} of ${reports.length} killed${cached}`;
}
