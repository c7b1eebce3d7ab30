/** The schema of the test of a cfg's SYMMETRY. */
import { z } from 'zod';

export const symmetrySchema = z.object({
  /** The name in the cfg. */
  name: z.string(),
  /**
   * - `holds`: every state of the search passed the test with every permutation.
   * - `partial`: no difference was found that could hide a violation, but `detail` has a caveat.
   * - `untested`: the verdict relies on the SYMMETRY, for the reason in `detail`.
   * - `false`: the verdict is that of a second search, without the SYMMETRY.
   * - `dropped`: a search without it decided, because it is in doubt or the cfg has a temporal property.
   */
  status: z.enum(['holds', 'partial', 'untested', 'false', 'dropped']),
  /** What was tested, or why nothing was. */
  detail: z.string(),
});

export type SymmetryResult = z.infer<typeof symmetrySchema>;
