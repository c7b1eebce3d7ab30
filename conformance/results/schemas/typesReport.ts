/** The schema of the output of `bisim types --json`. */
import { z } from 'zod';
import { problemFields } from './problem.ts';
import { flagModelFields } from './flagModel.ts';

const typedName = z.object({ name: z.string(), type: z.string() });

/** The zod schema of the output of `bisim types --json`. */
export const typesReportSchema = z.object({
  schema: z.literal('bisim.types.1'),
  ...flagModelFields,
  ...problemFields,
  verdict: z.enum(['ok', 'violation']),
  file: z.string(),
  /**
   * With --check, `current` or `stale`. Otherwise `written`, or `current` if the file was up to
   * date.
   */
  state: z.enum(['written', 'current', 'stale']),
  reason: z.string().optional(),
  types: z
    .object({
      module: z.string(),
      constants: z.array(typedName),
      /** `from` is the source of the type, such as the name of an invariant. */
      variables: z.array(typedName.extend({ from: z.string() })),
      actions: z.array(z.object({ name: z.string(), args: z.array(typedName) })),
      /** One line for each name that could not be typed. */
      unknown: z.array(z.string()),
    })
    .optional(),
});

export type TypesReport = z.infer<typeof typesReportSchema>;
