import type { Operation } from '../context.ts';
import { bulkSummary } from '../transfer/jobDescriptions.ts';
import { listJobs } from '../transfer/listJobs.ts';

const defaultPageSize = 10;

export const listBulkOperations: Operation = async (input, context) => {
  const max = input.integer('MaxResults') ?? defaultPageSize;
  const { jobs, NextToken } = await listJobs(context, input, { kind: 'bulk', max });
  return { BulkOperationsSummaryList: jobs.map(bulkSummary), ...(NextToken && { NextToken }) };
};
