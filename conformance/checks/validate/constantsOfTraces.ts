/**
 * Lets ITF traces and the headers of recordings supply the constants that their model lacks, as in a
 * project of Apalache, whose cfg gives none or does not exist. A model is loaded before its traces, so it borrows the values of one.
 *
 * Invariant: no run is checked with a borrowed value, because each must override it with its own.
 */
import { relative, resolve } from 'node:path';
import { UsageError } from '../../base/errors/usageError.ts';
import { isFile } from '../../base/io/isFile.ts';
import { isExplicitTuple } from '../../project/recording/decodeValue.ts';
import type { MergedTrace } from '../../project/recording/mergeRecordings.ts';
import { NoEventsError } from '../../project/recording/noEventsError.ts';
import { readOpeningText, readRecording } from '../../project/recording/readRecording.ts';
import type { Values } from '../../project/recording/recording.ts';
import { constantsOf, stateOf } from '../../project/recording/stateRecording.ts';
import { traceFormat, type TraceFormat } from '../../project/recording/traceFormat.ts';
import { readItf } from '../../tla/graph/traces/itf.ts';
import { SpecError } from '../../tla/spec/specError.ts';
import { canonicalText } from '../../tla/value/table.ts';
import { mappingPath, readStateText } from './readTraces.ts';

interface FileOptions {
  readonly from: string;
  readonly format: TraceFormat | undefined;
  readonly map: string | undefined;
}

type Literals = Readonly<Record<string, string>>;

interface GivenConstants {
  readonly values: Values;
  /** False if they are only the fields of a first state, which may all be variables. */
  readonly areDeclared: boolean;
  /** The constants that `values` omits, because only the model could say what their JSON means. */
  readonly ambiguous: readonly string[];
}

const isMissingConstant = (error: unknown): boolean =>
  error instanceof SpecError && error.code === 'missing-constant';

/** Calls `run` again with the values of the first trace that has any, if the model turns out to lack a constant. */
export async function orWithConstantsOfTraces<T>(
  paths: readonly string[],
  options: FileOptions,
  run: (traceValues?: Literals) => Promise<T>,
): Promise<T> {
  try {
    return await run();
  } catch (error) {
    const given = isMissingConstant(error) ? await firstConstants(paths, options) : undefined;
    if (given === undefined) throw error;
    const literals = [...given.values].map(
      ([name, value]) => [name, canonicalText(value)] as const,
    );
    return run(Object.fromEntries(literals)).catch((second: unknown) => {
      if (isMissingConstant(second) && given.ambiguous.length > 0) {
        const problem = `the header has ${given.ambiguous.join(', ')} in JSON that allows two readings, as an array may be a set or a sequence`;
        const next = 'Write it with "#set", "#tup" or "#map", or give it in a cfg.';
        throw new UsageError('constants', `${(second as Error).message}\n${problem}`, next, second);
      }
      // The first error knows more about the user's cfg, such as a misspelt name.
      throw isMissingConstant(second) && !given.areDeclared ? error : second;
    });
  }
}

async function firstConstants(
  paths: readonly string[],
  options: FileOptions,
): Promise<GivenConstants | undefined> {
  for (const path of paths.map((each) => resolve(options.from, each))) {
    const given = isFile(path) ? await constantsIn(path, options) : undefined;
    if (given !== undefined && given.values.size + given.ambiguous.length > 0) return given;
  }
  return undefined;
}

async function constantsIn(
  path: string,
  { from, format, map }: FileOptions,
): Promise<GivenConstants | undefined> {
  const name = relative(from, path);
  const file = { name, format, map: mappingPath(map, from) };
  const fileFormat = traceFormat(await readOpeningText(path, file), file);
  if (fileFormat === 'itf') return constantsOfItf(path, name);
  const hasNoHeader = fileFormat === 'states' || (fileFormat === 'otlp' && map === undefined);
  if (hasNoHeader) return undefined;
  try {
    const { constants } = await readRecording(path, { ...file, modelValues: new Set() });
    const ambiguous = [...constants.keys()].filter((each) => isAmbiguous(constants.get(each)));
    const values = new Map([...constants].filter(([each]) => !ambiguous.includes(each)));
    return { values, areDeclared: true, ambiguous };
  } catch (error) {
    // Another file of the run may have the constants, and the validation then reports this one.
    if (error instanceof NoEventsError) return undefined;
    throw error;
  }
}

/** An array may be a set or a sequence, and the keys of an object may be strings or numbers. */
function isAmbiguous(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return false;
  if (value instanceof Set) return [...value].some(isAmbiguous);
  if (value instanceof Map) return [...value].flat().some(isAmbiguous);
  if (Array.isArray(value)) return !isExplicitTuple(value) || value.some(isAmbiguous);
  return Object.entries(value).some(([key, part]) => /^-?\d+$/.test(key) || isAmbiguous(part));
}

/** Without the spec, a constant that `params` omits cannot be told from a variable. */
function constantsOfItf(path: string, name: string): GivenConstants {
  const trace = readItf(readStateText(path, name), { file: name });
  const params = new Map([...stateOf(trace, 0), ...(trace.params ?? [])]);
  const values = constantsOf({ params }, [...params.keys()]);
  return { values, areDeclared: trace.params !== undefined, ambiguous: [] };
}

export function requireOwnConstants(
  traces: readonly MergedTrace[],
  borrowed: readonly string[] = [],
): void {
  for (const { name, constants } of traces) {
    const missing = borrowed.filter((each) => !constants.has(each));
    if (missing.length === 0) continue;
    throw new UsageError(
      'constants',
      `neither the model nor ${name} gives a value to ${missing.join(', ')}`,
      `Pass --constant ${missing[0]}=VALUE, or give the value in a cfg.`,
    );
  }
}
