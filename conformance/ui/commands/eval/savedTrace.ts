/** Reads the file of `eval --trace`: a trace, or the first failure of a result. */
import { resolve } from 'node:path';
import { decodeText, readDecompressed } from '../../../base/io/textEncoding.ts';
import { UsageError } from '../../../base/errors/usageError.ts';
import { requireFile } from '../../../project/config/specFiles.ts';
import { traceToBehaviourView } from '../../../report/views/behaviourView.ts';
import { readItf } from '../../../tla/graph/traces/itf.ts';
import { readNdjsonTrace } from '../../../tla/graph/traces/ndjsonTrace.ts';
import type { StateText } from '../../../tla/value/stepText.ts';
import { readResultFile } from '../../explore/results/readResultFile.ts';
import { unpackSteps } from '../../explore/results/savedSteps.ts';
import { traceModel, type TraceModel } from '../../explore/results/traceModel.ts';

export interface TraceStates {
  readonly steps: readonly { readonly state?: StateText | undefined }[];
  /** The behaviour stutters at its end, or loops back to this state, counted from 1. */
  readonly lasso?: number | 'stuttering' | undefined;
}

export interface SavedTrace extends TraceModel {
  /** The literal values that a proof or a recording has given to constants. */
  readonly constants?: Readonly<Record<string, string>> | undefined;
  /** A trace file may write model values as strings, so reading it needs the model's. */
  readonly states: (modelValues: ReadonlySet<string>) => TraceStates;
}

export function readSavedTrace(file: string, cwd: string): SavedTrace {
  const advice = 'Save one with bisim check --save DIR.';
  const path = requireFile(resolve(cwd, file), 'trace', advice);
  const fromText = (read: typeof readItf, text: string): SavedTrace => ({
    ...traceModel(read(text, { file }), file, cwd),
    states: (modelValues) =>
      traceToBehaviourView(read(text, { file, modelValues }), { title: file, reason: '' }),
  });
  if (/\.(ndjson|jsonl)(\.gz)?$/.test(file))
    return fromText(readNdjsonTrace, decodeText(readDecompressed(path, file)));
  const result = readResultFile(file, cwd);
  if ('itf' in result) return fromText(readItf, result.itf);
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
    constants: model.constants,
    states: () => ({ steps: unpackSteps(steps), lasso }),
  };
}
