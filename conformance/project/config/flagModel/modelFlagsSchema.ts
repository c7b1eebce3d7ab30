/** The schema of the flags of a model, as reports, scenarios and traces store them. */
import { z } from 'zod';
import type { ModelFlags } from './modelFlags.ts';

const texts = z.array(z.string()).readonly();

export const modelFlagsSchema = z.object({
  constants: texts.optional(),
  invariants: texts.optional(),
  properties: texts.optional(),
  constraints: texts.optional(),
  withoutCfg: z.boolean().optional(),
} satisfies Record<keyof ModelFlags, z.ZodType>);
