/**
 * The schema of each command's --json output. The schemas are loaded on demand, so that a command
 * which needs only one does not wait for all of them.
 */
import type { z } from 'zod';

type ReportSchema = z.ZodObject<z.ZodRawShape>;

const loaders = {
  verify: async () => (await import('./schemas/verifyReport.ts')).verifyReportSchema,
  check: async () => (await import('./schemas/checkReport.ts')).checkReportSchema,
  eval: async () => (await import('./schemas/evalReport.ts')).evalReportSchema,
  prove: async () => (await import('./schemas/proveReport.ts')).proveReportSchema,
  simulate: async () => (await import('./schemas/simulateReport.ts')).simulateReportSchema,
  graph: async () => (await import('./schemas/graphReport.ts')).graphReportSchema,
  replay: async () => (await import('./schemas/replayReport.ts')).replayReportSchema,
  fuzz: async () => (await import('./schemas/fuzzReport.ts')).fuzzReportSchema,
  explore: async () => (await import('./schemas/exploreReport.ts')).exploreReportSchema,
  validate: async () => (await import('./schemas/validateReport.ts')).validateReportSchema,
  coverage: async () => (await import('./schemas/coverageReport.ts')).coverageReportSchema,
  linearize: async () => (await import('./schemas/linearizeReport.ts')).linearizeReportSchema,
  mutate: async () => (await import('./schemas/mutateReport.ts')).mutateReportSchema,
  explain: async () => (await import('./schemas/explainReport.ts')).explainReportSchema,
  worker: async () => (await import('./schemas/workerReport.ts')).workerReportSchema,
  types: async () => (await import('./schemas/typesReport.ts')).typesReportSchema,
  init: async () => (await import('./schemas/initReport.ts')).initReportSchema,
  doctor: async () => (await import('./schemas/doctorReport.ts')).doctorReportSchema,
  fetch: async () => (await import('./schemas/fetchReport.ts')).fetchReportSchema,
  error: async () => (await import('./schemas/errorReport.ts')).errorReportSchema,
} as const satisfies Readonly<Record<string, () => Promise<ReportSchema>>>;

export type ReportingCommand = keyof typeof loaders;

/** `error` is not a command: it is the report that any command prints when it cannot run. */
export const reportingCommands = Object.keys(loaders) as readonly ReportingCommand[];

export function isReportingCommand(name: string): name is ReportingCommand {
  return Object.hasOwn(loaders, name);
}

export function reportSchema(command: ReportingCommand): Promise<ReportSchema> {
  return loaders[command]();
}
