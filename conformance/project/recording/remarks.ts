import type { Gap } from '../../base/verdict/findings.ts';

/** What a reader has to say about its input. */
export interface Remarks {
  /** Remarks for the user, for example that the process restarted. They include the gaps' texts. */
  readonly notes: readonly string[];
  /** The parts of the input that will not be checked. */
  readonly gaps?: readonly Gap[];
}

/** Joins remarks in the given order. A string is a note that is not a gap. */
export function joinRemarks(parts: readonly (Remarks | Gap | string)[]): Required<Remarks> {
  return {
    notes: parts.flatMap((part) => {
      if (typeof part === 'string') return part;
      return 'notes' in part ? part.notes : part.text;
    }),
    gaps: parts.flatMap((part) => {
      if (typeof part === 'string') return [];
      return 'notes' in part ? (part.gaps ?? []) : part;
    }),
  };
}
