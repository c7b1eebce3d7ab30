/** Lists one page of exports, imports or bulk operations. */
import type { Context } from '../context.ts';
import { validation } from '../errors.ts';
import type { Parameters } from '../input/parameters.ts';
import { nameOfResource } from '../table/tags.ts';
import type { Job, JobKind } from './job.ts';
import { JobRecords, jobSortKey } from './jobRecords.ts';

/**
 * AWS's clients accept a `ListImports` token only if it has at least 112 hexadecimal digits, in
 * multiples of 16.
 */
function encodePageToken(job: Job): string {
  const sortKey = jobSortKey(job.table.name, job);
  return Buffer.from(sortKey.padEnd(Math.max(56, 8 * Math.ceil(sortKey.length / 8)))).toString(
    'hex',
  );
}

function decodePageToken(token: string): string {
  const sortKey = Buffer.from(token, 'hex').toString().trimEnd();
  if (!/^([\w.-]+\/)?\d{14}-[0-9a-f]{8}$/.test(sortKey)) throw validation('Invalid NextToken');
  return sortKey;
}

export async function listJobs(
  context: Context,
  input: Parameters,
  { kind, max }: { readonly kind: JobKind; readonly max: number },
): Promise<{ readonly jobs: readonly Job[]; readonly NextToken?: string }> {
  const [arn, token] = [
    kind === 'bulk' ? undefined : input.text('TableArn'),
    input.text('NextToken'),
  ];
  const filter = {
    table: arn === undefined ? undefined : nameOfResource(arn),
    before: token === undefined ? undefined : decodePageToken(token),
  };
  const jobs: Job[] = [];
  for await (const job of new JobRecords(context).list(kind, filter)) {
    if (jobs.length === max) return { jobs, NextToken: encodePageToken(jobs.at(-1)!) };
    jobs.push(job);
  }
  return { jobs };
}
