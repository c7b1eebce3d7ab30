/**
 * Writes every trace that Bisim saves, so that each opens alone: with its model, its constants, its
 * loop and all its steps. An offline page runs this file too, so it imports no Node module.
 *
 * Invariant: a saved trace names no code to load.
 */
import type { TraceModel } from '../../project/config/traceModel.ts';
import { withItfFacts, writeItf } from '../../tla/graph/traces/itf.ts';
import { writeNdjsonTrace } from '../../tla/graph/traces/ndjsonTrace.ts';
import type { Trace } from '../../tla/graph/traces/simulation.ts';
import type { TraceFacts } from '../../tla/graph/traces/traceFile.ts';

/** The metadata of a file besides its model. Both formats store it as text. */
interface TraceNotes {
  readonly description?: string;
  /** The seed of the simulation that generated the trace. */
  readonly seed?: string;
  /** Describes a first state that need not be an initial state. */
  readonly firstState?: string | undefined;
  /** What is wrong at the last step, which the states alone may not show. */
  readonly problem?: string | undefined;
  /** The indexes of the states that repeat the previous one without a call of the code, as in `3,7`. */
  readonly stutters?: string | undefined;
  /** The JSON of a `SavedFailureInfo`. */
  readonly bisim?: string | undefined;
}

interface TraceToSave {
  /** `loop` is the index of the state that follows the last one. */
  readonly trace: Trace & { readonly loop?: number | undefined };
  readonly parameterNames: TraceFacts['parameterNames'];
  /** Undefined in a thread of a replay, which does not know the model's files. See `withModel`. */
  readonly model: TraceModel | undefined;
  readonly notes: TraceNotes;
}

const writers = { itf: writeItf, ndjson: writeNdjsonTrace };

function metadataOf(model: TraceModel | undefined, notes: TraceNotes): Record<string, string> {
  const settings = JSON.stringify(model?.settings ?? {});
  const fields = Object.entries({
    source: model?.spec,
    cfg: model?.cfg,
    ...notes,
    modelFlags: model?.flags && JSON.stringify(model.flags),
    modelSettings: settings === '{}' ? undefined : settings,
  });
  return Object.fromEntries(fields.filter((each): each is [string, string] => !!each[1]));
}

export function savedTraceText(
  { trace, parameterNames = {}, model, notes }: TraceToSave,
  format: keyof typeof writers = 'itf',
): string {
  const { loop } = trace;
  const facts = metadataOf(model, notes);
  return writers[format](trace, { parameterNames, facts, ...(loop !== undefined && { loop }) });
}

/** Completes an ITF text that was written without its model. */
export function withModel(text: string, model: TraceModel): string {
  return withItfFacts(text, metadataOf(model, {}));
}
