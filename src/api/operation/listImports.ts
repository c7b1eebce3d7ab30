import type { Operation } from '../context.ts';
import { importSummary } from '../transfer/jobDescriptions.ts';
import { listJobs } from '../transfer/listJobs.ts';

const defaultPageSize = 25;

export const listImports: Operation = async (input, context) => {
  const max = input.integer('PageSize') ?? defaultPageSize;
  const { jobs, NextToken } = await listJobs(context, input, { kind: 'import', max });
  return { ImportSummaryList: jobs.map(importSummary), ...(NextToken && { NextToken }) };
};
