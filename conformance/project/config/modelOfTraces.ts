/**
 * Finds the model that traces name in their metadata.
 *
 * Invariant: a trace may come from anywhere, so it only selects among the models of the current
 * project. The code that runs for a model is chosen by the user, or by that project's config.
 */
import { existsSync, realpathSync } from 'node:fs';
import { basename, dirname, relative, resolve, sep } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { UsageError } from '../../base/errors/usageError.ts';
import { nearestConfig } from '../../base/io/configNames.ts';
import { isFile } from '../../base/io/isFile.ts';
import { readHead } from '../../base/io/readHead.ts';
import { shellWord } from '../../base/text/shellWord.ts';
import { gunzipHead, isGzip, readDecompressed } from '../../base/io/gzip.ts';
import { decodeText, NotUtf8Error, rejectUtf16 } from '../../base/io/utf8.ts';
import { cfgStem } from '../../tla/tlc/cfgText.ts';
import { constantNameOf, type FlagModelRequest } from './flagModel/modelFlags.ts';
import { projectModels } from './listedModels.ts';
import { ModelChoiceError } from './modelNames.ts';
import { projectRoot } from './specFiles.ts';
import { flagsOf, traceModel, type TraceModel } from './traceModel.ts';

const headBytes = 64 * 1024;

const metadataSchema = z.record(z.string(), z.unknown());
const headerSchema = z.union([
  z.object({ '#meta': metadataSchema }).transform((itf) => itf['#meta']),
  z.object({ format: z.string(), meta: metadataSchema }).transform(({ meta }) => meta),
]);

/** A model of the project. Its paths are absolute. */
export interface TracedModel {
  readonly cfg: string;
  /** Absent if the trace names no root module of the project. */
  readonly module: string | undefined;
  readonly libraries: readonly string[];
  readonly saved: TraceModel;
}

/** Tells a trace among a command's arguments from a spec, a binding or a model. */
export const isTraceName = (word: string): boolean =>
  /\.(itf|json|jsonl|ndjson)(\.gz)?$/.test(word);

/** Traces that were written in different folders have different paths for one model. */
const identityOf = ({ cfg, flags, settings }: TraceModel): unknown => ({
  cfg,
  flags,
  settings: { ...settings, libraries: undefined, seed: undefined },
});

/** Undefined unless all files name the same model of the project. */
export async function modelOfTraces(
  files: readonly string[],
  cwd: string,
): Promise<TracedModel | undefined> {
  const saved = await savedModelOf(files, cwd);
  return saved && ownModel(saved, cwd);
}

/**
 * Undefined unless all files name the same model. Its `cfg` is absolute, and may lie outside the
 * project, so it must only be compared with another.
 */
export async function savedModelOf(
  files: readonly string[],
  cwd: string,
): Promise<TraceModel | undefined> {
  let first: TraceModel | undefined;
  for (const file of files) {
    const written = readModel(file, cwd);
    if (written === undefined) return undefined;
    const own = await ownModel(written, cwd);
    const cfg = own?.cfg ?? resolve(cwd, written.cfg);
    const model = { ...written, cfg, spec: own?.module ?? written.spec };
    first ??= model;
    if (!isDeepStrictEqual(identityOf(model), identityOf(first))) return undefined;
  }
  return first;
}

/** The one value that the traces have for a setting of the run, which `flag` would give instead. */
function agreed<T>(values: readonly T[], flag: string): T | undefined {
  const [first] = values;
  if (values.every((each) => isDeepStrictEqual(each, first))) return first;
  throw new UsageError(
    'arguments',
    `the traces were saved with different values of ${flag}, and a run has only one`,
    `Give each trace a command of its own, or pass ${flag}.`,
  );
}

/** Only a failure of code has a seed. Under another, that code may make other choices. */
export const seedOfTraces = (files: readonly string[], cwd: string): number | undefined =>
  agreed(
    files.flatMap((file) => readModel(file, cwd)?.settings.seed ?? []),
    '--seed',
  );

/** The constants with which a trace was saved, except those that the command's own flags give. */
export function savedConstantsOf(
  file: string,
  cwd: string,
  request: FlagModelRequest | undefined,
): FlagModelRequest['savedConstants'] {
  const model = readModel(file, cwd);
  if (model === undefined) return undefined;
  const flagged = new Set(request?.constants?.map(constantNameOf));
  const saved = flagsOf(model).constants ?? [];
  const entries = saved.filter((entry) => !flagged.has(constantNameOf(entry)));
  return entries.length === 0 ? undefined : { cfgName: basename(model.cfg), entries };
}

/**
 * For a command that names its model. The traces' constants decide which steps exist. Their other
 * flags would replace the properties that the user expects checked.
 */
export function withConstantsOfTraces(
  files: readonly string[],
  cwd: string,
  request: FlagModelRequest | undefined,
): FlagModelRequest | undefined {
  const saved = files.map((file) => savedConstantsOf(file, cwd, request));
  const savedConstants = agreed(saved, '--constant');
  return savedConstants ? { ...request, savedConstants } : request;
}

/** Like `modelOfTraces`, but says why there is none. `advice` says how to name the model. */
export async function requireModelOfTraces(
  files: readonly string[],
  cwd: string,
  advice: string,
): Promise<TracedModel> {
  const model = await modelOfTraces(files, cwd);
  if (model !== undefined) return model;
  const refusal = (message: string): UsageError => new UsageError('no-spec', message, advice);
  for (const file of files) {
    if (!isFile(resolve(cwd, file)))
      throw new UsageError('no-file', `there is no trace: ${file}`, 'Correct the path.');
    const saved = readModel(file, cwd);
    if (saved === undefined)
      throw refusal(`${file} does not name its model, and so needs a spec or binding`);
    if ((await ownModel(saved, cwd)) === undefined)
      throw refusal(`${file} names ${saved.cfg}, which is not a model of this project`);
  }
  throw refusal('the traces name different models, and a run has only one');
}

function readModel(file: string, cwd: string): TraceModel | undefined {
  const texts = Object.entries(readMetadata(file, cwd) ?? {}).filter(
    (entry): entry is [string, string] => typeof entry[1] === 'string',
  );
  return traceModel(Object.fromEntries(texts), file);
}

/** The reader of the trace reports whatever else than its encoding is wrong with the file. */
function readMetadata(file: string, cwd: string): Record<string, unknown> | undefined {
  const path = resolve(cwd, file);
  if (!isFile(path)) return undefined;
  try {
    // A program's log may be huge, so it is not read whole.
    const stored = readHead(path, headBytes);
    const head = isGzip(stored) ? gunzipHead(stored) : stored;
    rejectUtf16(head, file);
    const isTraceOfStates = head.includes('"#meta"') || head.includes('"bisim.trace.');
    if (!isTraceOfStates || !head.includes('"cfg"')) return undefined;
    const text = decodeText(readDecompressed(path, file), file);
    const isNdjson = /^\s*\{\s*"format"/.test(text);
    return headerSchema.safeParse(JSON.parse(isNdjson ? text.split('\n', 1)[0]! : text)).data;
  } catch (cause) {
    if (cause instanceof NotUtf8Error) throw cause;
    return undefined;
  }
}

async function ownModel(saved: TraceModel, cwd: string): Promise<TracedModel | undefined> {
  const { cfg, spec, settings } = saved;
  const ownFile = (name: string): string | undefined =>
    isFile(resolve(cwd, name)) ? ownPath(name, cwd) : undefined;
  const libraries = (settings.libraries ?? []).flatMap((each) => ownPath(each, cwd) ?? []);
  const path = /\.(cfg|tla|launch)$/.test(cfg) ? ownFile(cfg) : undefined;
  if (path !== undefined) {
    const module = spec?.endsWith('.tla') ? ownFile(spec) : undefined;
    return { cfg: path, module, libraries, saved };
  }
  // The paths are relative to the folder in which the trace was written, which may be another.
  const listed = (await projectModels(cwd)).find(
    ({ name, module }) => name === cfgStem(cfg) && basename(module) === basename(spec ?? module),
  );
  return listed && { cfg: listed.cfg, module: listed.module, libraries, saved };
}

/** Opening a file of another project, even of a nested one, would run that project's config. */
function ownPath(name: string, cwd: string): string | undefined {
  const path = resolve(cwd, name);
  if (!existsSync(path)) return undefined;
  const config = nearestConfig(cwd);
  const root = realpathSync(config === undefined ? projectRoot(cwd) : dirname(config));
  const isInside = realpathSync(path).startsWith(root.endsWith(sep) ? root : root + sep);
  return isInside && nearestConfig(dirname(path)) === config ? path : undefined;
}

/**
 * Runs a command on `word` that has no `--config`. The traces decide only if the user would otherwise have
 * to choose among several models. So their metadata never replaces a default cfg, even one with a mistake.
 */
export async function orWithModelOfTraces<T>(
  { word, traces, cwd }: { word: string; traces: readonly string[]; cwd: string },
  run: (word: string, cfg: string | undefined) => Promise<T>,
): Promise<T> {
  try {
    return await run(word, undefined);
  } catch (error) {
    if (!(error instanceof ModelChoiceError) || error.code !== 'which-cfg') throw error;
    const model = await modelOfTraces(traces, cwd);
    if (model === undefined) throw error;
    const cfg = relative(cwd, model.cfg);
    if (error.word === undefined) return run(word, cfg);
    if (error.candidates.some((each) => each.cfg === model.cfg)) return run(cfg, undefined);
    throw error;
  }
}

/** For a run that has not passed: a line that says so if the traces are of another model than `used`. */
export async function otherModelNote(
  traces: readonly string[],
  used: string,
  cwd: string,
): Promise<string> {
  const model = await modelOfTraces(traces, cwd);
  if (model === undefined || cfgStem(model.cfg) === used) return '';
  const cfg = shellWord(relative(cwd, model.cfg));
  return `note: the model is ${used}, but the trace was written for ${cfg}\n`;
}
