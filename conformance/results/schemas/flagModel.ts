/** The schema of a model that flags have changed, or that has no cfg. */
import { z } from 'zod';
import type {
  FlagModel,
  SavedFiles,
  IgnoredSetting,
  UnusedSettings,
} from '../../project/config/flagModel/modelFlags.ts';
import { modelFlagsSchema } from '../../project/config/flagModel/modelFlagsSchema.ts';
import type { FieldsOf } from './fields.ts';

const texts = z.array(z.string()).readonly();

const savedFiles = z.object({
  module: z.string(),
  cfg: z.string(),
  libraries: texts,
} satisfies FieldsOf<SavedFiles>);

const ignoredSetting = z.object({
  key: z.string(),
  text: z.string(),
  next: z.string().optional(),
} satisfies FieldsOf<IgnoredSetting>);

const unusedSettings = z.object({
  unticked: texts,
  ignored: z.array(ignoredSetting).readonly(),
} satisfies FieldsOf<UnusedSettings>);

const flagModel = z.object({
  spec: z.string(),
  cfg: z.string().optional(),
  flags: modelFlagsSchema,
  constants: texts,
  modelValues: texts,
  assumed: texts,
  invariants: texts,
  properties: texts,
  constraints: texts.optional(),
  definitions: texts.optional(),
  omitted: texts,
  unused: unusedSettings.optional(),
  saved: savedFiles.optional(),
} satisfies FieldsOf<FlagModel>);

export const flagModelFields = {
  /** Absent if every model was that of a cfg, as it is written. */
  flagModels: z.array(flagModel).optional(),
};
