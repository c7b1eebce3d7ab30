import type { Operation } from '../context.ts';
import { exportSummary } from '../transfer/jobDescriptions.ts';
import { listJobs } from '../transfer/listJobs.ts';

const defaultPageSize = 25;

export const listExports: Operation = async (input, context) => {
  const max = input.integer('MaxResults') ?? defaultPageSize;
  const { jobs, NextToken } = await listJobs(context, input, { kind: 'export', max });
  return { ExportSummaries: jobs.map(exportSummary), ...(NextToken && { NextToken }) };
};
