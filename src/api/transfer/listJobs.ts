/** Lists one page of exports, imports or bulk operations. */
import type { Context } from '../context.ts';
import { validation } from '../errors.ts';
import type { Parameters } from '../input/parameters.ts';
import { nameOfResource } from '../table/tags.ts';
import type { Job, JobKind } from './job.ts';
import { JobRecords, placeOf } from './jobRecords.ts';

/**
 * AWS's clients accept a `ListImports` token only if it has at least 112 hexadecimal digits, in
 * multiples of 16.
 */
function tokenOf(job: Job): string {
  const place = placeOf(job.table.name, job);
  return Buffer.from(place.padEnd(Math.max(56, 8 * Math.ceil(place.length / 8)))).toString('hex');
}

function placeIn(token: string): string {
  const place = Buffer.from(token, 'hex').toString().trimEnd();
  if (!/^([\w.-]+\/)?\d{14}-[0-9a-f]{8}$/.test(place)) throw validation('Invalid NextToken');
  return place;
}

export async function listJobs(
  context: Context,
  given: Parameters,
  { kind, max }: { readonly kind: JobKind; readonly max: number },
): Promise<{ readonly jobs: readonly Job[]; readonly NextToken?: string }> {
  const [arn, token] = [
    kind === 'bulk' ? undefined : given.text('TableArn'),
    given.text('NextToken'),
  ];
  const wanted = {
    table: arn === undefined ? undefined : nameOfResource(arn),
    before: token === undefined ? undefined : placeIn(token),
  };
  const jobs: Job[] = [];
  for await (const job of new JobRecords(context).listed(kind, wanted)) {
    if (jobs.length === max) return { jobs, NextToken: tokenOf(jobs.at(-1)!) };
    jobs.push(job);
  }
  return { jobs };
}
