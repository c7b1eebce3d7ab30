import { expect } from 'vitest';
import { verifyReportSchema } from '../../../conformance/results/schemas/verifyReport.ts';
import { testTranscripts } from './runner/testTranscripts.ts';

const verdictOfExitCode = ['ok', 'violation', 'error', 'error', 'unknown'];

testTranscripts('verify', (report) => {
  // Some steps run other commands.
  if ((report as { schema: string }).schema !== 'bisim.verify.1') return;
  const { verdict, exitCode } = verifyReportSchema.parse(report);
  expect(verdict).toBe(verdictOfExitCode[exitCode]);
});
