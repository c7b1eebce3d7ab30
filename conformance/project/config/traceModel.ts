/** The model that a saved trace names in its metadata. `checks/saved/savedTrace.ts` writes it. */
import { z } from 'zod';
import { attempt } from '../../base/errors/attempt.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { isValueText } from '../../tla/value/table.ts';
import { overSavedFlags, type ModelFlags } from './flagModel/modelFlags.ts';
import { modelFlagsSchema } from './flagModel/modelFlagsSchema.ts';

// These become entries of a cfg, to which any other text could add sections.
const identifier = z.string().regex(/^\w+$/);
const literal = z.string().refine(isValueText);

const settingsSchema = z.object({
  libraries: z.array(z.string()).readonly().optional(),
  seed: z.number().int().nonnegative().optional(),
  constants: z.record(identifier, literal).optional(),
  invariants: z.array(identifier).readonly().optional(),
  isUnconstrained: z.boolean().optional(),
});

/** Each has the meaning that it has in the `model` of a scenario. */
export type TraceSettings = z.output<typeof settingsSchema>;

/** It names no binding and no adapter. Paths are relative to where the saving command ran. */
export interface TraceModel {
  readonly spec: string | undefined;
  /** With the flag `withoutCfg`, this is the path of the spec. */
  readonly cfg: string;
  readonly flags: ModelFlags | undefined;
  readonly settings: TraceSettings;
}

type Metadata = Readonly<Record<string, string>>;

/** Undefined if the trace names no model. */
export function traceModel(metadata: Metadata, file: string): TraceModel | undefined {
  const { source, cfg } = metadata;
  if (cfg === undefined) return undefined;
  const field = <T>(name: string, schema: z.ZodType<T>): T | undefined => {
    const text = metadata[name];
    if (text === undefined) return undefined;
    const { data } = schema.safeParse(attempt((): unknown => JSON.parse(text)));
    if (data !== undefined) return data;
    const advice = 'Save it again, or remove that field.';
    throw new UsageError('bad-result', `${file} has invalid ${name}`, advice);
  };
  return {
    spec: source,
    cfg,
    flags: field('modelFlags', modelFlagsSchema),
    settings: field('modelSettings', settingsSchema) ?? {},
  };
}

/** For a command that follows the trace, and to which the cfg's constraints therefore do not matter. */
export function flagsOf({ flags, settings }: TraceModel): ModelFlags {
  const { constants = {}, invariants } = settings;
  const entries = Object.entries(constants).map(([name, value]) => `${name}=${value}`);
  return overSavedFlags(flags, { constants: entries, invariants });
}
