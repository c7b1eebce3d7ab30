import type { SymmetryResult } from '../schemas/symmetry.ts';

/** Whether the verdict is that of a search without the SYMMETRY. */
export const isSearchedWithout = ({ status }: SymmetryResult): boolean =>
  status === 'false' || status === 'dropped';

/** Says how far a verdict relies on the cfg's SYMMETRY. Returns no line if there is none. */
export function symmetryText(symmetry: SymmetryResult | undefined): string[] {
  if (symmetry === undefined) return [];
  const { name, status, detail } = symmetry;
  const text = {
    holds: `holds: ${detail}`,
    partial: `is not fully confirmed: ${detail}`,
    untested: `was assumed and not tested, because ${detail}: if it is false, violations may be missed`,
    false: `is false, so ${detail}`,
    dropped: `was not used, because ${detail}`,
  }[status];
  return [`SYMMETRY ${name} ${text}`];
}
