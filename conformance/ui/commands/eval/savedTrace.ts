/** Reads the file of `eval --trace`: a trace, or the first failure of a result. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { UsageError } from '../../../base/errors/usageError.ts';
import { readDecompressed } from '../../../base/io/gzip.ts';
import { decodeText } from '../../../base/io/utf8.ts';
import type { ModelFlags } from '../../../project/config/flagModel/modelFlags.ts';
import { requireFile } from '../../../project/config/specFiles.ts';
import { flagsOf, traceModel } from '../../../project/config/traceModel.ts';
import { constantsOf } from '../../../project/recording/stateRecording.ts';
import { traceToBehaviourView } from '../../../report/views/behaviourView.ts';
import { readNdjsonTrace } from '../../../tla/graph/traces/ndjsonTrace.ts';
import type { NamedTrace } from '../../../tla/graph/traces/traceFile.ts';
import type { StateText } from '../../../tla/value/stepText.ts';
import { canonicalText } from '../../../tla/value/table.ts';
import { readResultFile, type TraceText } from '../../explore/results/readResultFile.ts';
import { unpackSteps } from '../../explore/results/savedSteps.ts';

export interface TraceStates {
  readonly steps: readonly { readonly state?: StateText | undefined }[];
  /** The behaviour stutters at its end, or loops back to this state, counted from 1. */
  readonly lasso?: number | 'stuttering' | undefined;
}

export interface TraceContents extends TraceStates {
  /** The literal values that a proof, a recording or a trace has given to constants. */
  readonly constants: Readonly<Record<string, string>>;
  /** The constants for which the trace has a value that cannot be used, such as an infinite set. */
  readonly unreadConstants: readonly string[];
}

interface ModelNames {
  readonly constants: readonly string[];
  readonly modelValues: ReadonlySet<string>;
  readonly hasQuintUnit: boolean;
}

export interface SavedTrace {
  readonly cfg?: string | undefined;
  readonly flags?: ModelFlags | undefined;
  /** A trace file may write model values as strings, and constants as variables. */
  readonly read: (names: ModelNames) => TraceContents;
}

function contentsOf(trace: NamedTrace, file: string, declared: readonly string[]): TraceContents {
  const constants = constantsOf(trace, declared);
  return {
    ...traceToBehaviourView(trace, { title: file, reason: '' }),
    constants: Object.fromEntries(
      [...constants].map(([name, value]) => [name, canonicalText(value)]),
    ),
    unreadConstants: declared.filter((name) => trace.params?.has(name) && !constants.has(name)),
  };
}

/** The cfg that a trace names counts only if it is still there. */
function modelOf({ facts }: NamedTrace, file: string, cwd: string): Omit<SavedTrace, 'read'> {
  const model = traceModel(facts, file);
  if (model === undefined) return {};
  const cfg = resolve(cwd, model.cfg);
  return { cfg: existsSync(cfg) ? cfg : undefined, flags: flagsOf(model) };
}

export function readSavedTrace(file: string, cwd: string): SavedTrace {
  const advice = 'Save one with bisim check --save DIR.';
  const path = requireFile(resolve(cwd, file), 'trace', advice);
  const fromText = (read: TraceText['read'], text: string): SavedTrace => ({
    ...modelOf(read(text, { file }), file, cwd),
    read: (names) => contentsOf(read(text, { file, ...names }), file, names.constants),
  });
  if (/\.(ndjson|jsonl)(\.gz)?$/.test(file))
    return fromText(readNdjsonTrace, decodeText(readDecompressed(path, file), file));
  const result = readResultFile(file, cwd);
  if ('read' in result) return fromText(result.read, result.text);
  if ('cluster' in result)
    throw new UsageError(
      'bad-result',
      `${file} is the failure of a cluster, and no trace of a spec`,
      advice,
    );
  const { model, steps, lasso } = result.scenarios[0]!;
  return {
    cfg: resolve(result.directory, model.cfg),
    flags: model.flags,
    read: () => ({
      steps: unpackSteps(steps),
      lasso,
      constants: model.constants ?? {},
      unreadConstants: [],
    }),
  };
}
