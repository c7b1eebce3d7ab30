/** The schema of a model that flags have changed, or that has no cfg. */
import { z } from 'zod';
import type {
  FlagModel,
  ModelFlags,
  SavedFiles,
} from '../../project/config/flagModel/modelFlags.ts';
import type { FieldsOf } from './fields.ts';

const texts = z.array(z.string()).readonly();

export const modelFlagsSchema = z.object({
  constants: texts.optional(),
  invariants: texts.optional(),
  properties: texts.optional(),
  withoutCfg: z.boolean().optional(),
} satisfies FieldsOf<ModelFlags>);

const savedFiles = z.object({
  module: z.string(),
  cfg: z.string(),
  libraries: texts,
} satisfies FieldsOf<SavedFiles>);

const flagModel = z.object({
  spec: z.string(),
  cfg: z.string().optional(),
  flags: modelFlagsSchema,
  constants: texts,
  modelValues: texts,
  assumed: texts,
  invariants: texts,
  properties: texts,
  omitted: texts,
  saved: savedFiles.optional(),
} satisfies FieldsOf<FlagModel>);

export const flagModelFields = {
  /** Absent if every model was that of a cfg, as it is written. */
  flagModels: z.array(flagModel).optional(),
};
