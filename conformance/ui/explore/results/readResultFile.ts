// Reads a file that `bisim explore` was asked to open: a scenario (a saved list of steps with its
// model), a command's JSON report, or a trace in the Informal Trace Format (ITF) or NDJSON.
// Nothing in the file is trusted.

import { statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { z } from 'zod';
import { requireFile } from '../../../project/config/specFiles.ts';
import { fuzzReportSchema, type FuzzReport } from '../../../results/schemas/fuzzReport.ts';
import {
  exploreField,
  scenarioFileSchema,
  type SavedScenario,
} from '../../../results/schemas/scenario.ts';
import type { ScheduleReport } from '../../../results/schemas/schedule.ts';
import { UsageError } from '../../../base/errors/usageError.ts';
import { readDecompressed } from '../../../base/io/gzip.ts';
import { decodeText } from '../../../base/io/utf8.ts';
import { readItf } from '../../../tla/graph/traces/itf.ts';
import { readNdjsonTrace } from '../../../tla/graph/traces/ndjsonTrace.ts';
import { ValueTable } from '../../../tla/value/table.ts';
import { ValueError } from '../../../tla/value/valueError.ts';

/** It is parsed only once its model values are known. */
export interface TraceText {
  readonly text: string;
  readonly read: typeof readItf;
}

export type ResultFile =
  | TraceText
  | { readonly cluster: FuzzReport }
  | { readonly scenarios: readonly SavedScenario[]; readonly directory: string };

const bytesMax = 128 << 20;
/**
 * The limit on a scenario's number of steps times its number of variables. It bounds memory use,
 * because each step is later expanded to a full state.
 */
const stateValuesMax = 5_000_000;
const defaultAdvice =
  'Pass a saved failure, an ITF trace, or the --json output of check, simulate, replay, fuzz, validate, prove or verify.';

function throwBadResult(file: string, problem: string, advice = defaultAdvice): never {
  throw new UsageError('bad-result', `${file} ${problem}`, advice);
}

export function readResultFile(file: string, cwd: string): ResultFile {
  const missingFileAdvice =
    'Correct the path. If the failure has left the cache, repeat the failing command.';
  const path = requireFile(resolve(cwd, file), 'result', missingFileAdvice);
  if (statSync(path).size > bytesMax) throwBadResult(file, `is larger than ${bytesMax >> 20} MB`);
  const text = decodeText(readDecompressed(path, file), file);
  if (/^\s*\{\s*"format":\s*"bisim\.trace\./.test(text)) return { text, read: readNdjsonTrace };
  const json = parseObject(text, file);
  const { schema } = json;
  if (schema === undefined && 'states' in json) return { text, read: readItf };
  if (typeof schema !== 'string' || !schema.startsWith('bisim.'))
    throwBadResult(file, 'is not a bisim result');
  if (schema.startsWith('bisim.schedule.')) {
    const advice =
      'Run it with bisim replay BINDING --trace FILE or bisim fuzz, which print a command to explore it.';
    throwBadResult(file, 'is a schedule, which has no states to explore', advice);
  }
  if (schema.startsWith('bisim.scenario.')) {
    const { directory = '.', ...scenario } = parseWithSchema(scenarioFileSchema, json, file);
    return {
      scenarios: [validateScenario(scenario, file)],
      directory: resolve(dirname(path), directory),
    };
  }
  const { explore = [] } = parseWithSchema(z.object({ explore: exploreField }), json, file);
  if (explore.length === 0) {
    const cluster = failedCluster(json, file);
    if (cluster !== undefined) return { cluster };
    const advice = 'Open the spec itself, or repeat the failing command with --json.';
    throwBadResult(file, 'contains no failure with steps to explore', advice);
  }
  return { scenarios: explore.map((each) => validateScenario(each, file)), directory: cwd };
}

/** Returns the first cluster that failed in a report of `fuzz` or `verify`. */
function failedCluster(json: Record<string, unknown>, file: string): FuzzReport | undefined {
  const verifyFields = z.object({ clusters: z.array(fuzzReportSchema).default([]) });
  const reports = String(json['schema']).startsWith('bisim.fuzz.')
    ? [parseWithSchema(fuzzReportSchema, json, file)]
    : parseWithSchema(verifyFields, json, file).clusters;
  const report = reports.find(({ failure }) => failure !== undefined);
  validateSchedule(report?.failure?.schedule, file);
  return report;
}

function validateSchedule(schedule: ScheduleReport | undefined, file: string): void {
  for (const [i, { lane, from = -1 }] of schedule?.events.entries() ?? []) {
    if (lane >= schedule!.lanes.length || from >= i)
      throwBadResult(file, `has a schedule whose event ${i} names an unknown lane or sender`);
  }
}

function parseObject(text: string, file: string): Record<string, unknown> {
  try {
    return z.looseObject({}).parse(JSON.parse(text));
  } catch {
    return throwBadResult(file, 'is not a JSON object');
  }
}

function parseWithSchema<T>(schema: z.ZodType<T>, json: unknown, file: string): T {
  const { success, data, error } = schema.safeParse(json);
  if (success) return data;
  const { path, message } = error.issues[0]!;
  return throwBadResult(file, `is invalid at ${JSON.stringify(path.join('.'))}: ${message}`);
}

function validateScenario(scenario: SavedScenario, file: string): SavedScenario {
  const { steps, lasso, model, schedule } = scenario;
  if (!model.spec.endsWith('.tla')) throwBadResult(file, 'names a spec that is not a .tla file');
  // `lasso` is the step that an infinite behaviour loops back to.
  if (typeof lasso === 'number' && lasso > steps.length)
    throwBadResult(file, `loops back to step ${lasso} of ${steps.length}`);
  validateSchedule(schedule, file);
  const variables = new Set(steps.flatMap((step) => Object.keys(step.state ?? step.changes ?? {})));
  if (steps.length * variables.size > stateValuesMax)
    throwBadResult(file, 'has too many steps and variables');
  // Each constant must parse as a single TLA+ value. It is later pasted into a cfg, where arbitrary
  // text could inject further entries.
  for (const [name, value] of Object.entries(model.constants ?? {})) {
    try {
      new ValueTable().parse(value);
    } catch (error) {
      if (!(error instanceof ValueError)) throw error;
      throwBadResult(file, `has an invalid value for ${name}: ${error.message}`);
    }
  }
  return scenario;
}
