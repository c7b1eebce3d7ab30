import { z } from 'zod';
import { specKinds } from '../../base/verdict/specKinds.ts';

/** Whether a spec was checked as a trace spec or a design. Unless that is declared, it is a guess. */
export const specKindSchema = z.object({ kind: z.enum(specKinds), isDeclared: z.boolean() });
