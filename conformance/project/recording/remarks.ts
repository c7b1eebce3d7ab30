import type { Gap } from '../../base/verdict/findings.ts';

/** What a reader has to say about its input. */
export interface Remarks {
  /** Remarks for the user, for example that the process restarted. They include the gaps' texts. */
  readonly notes: readonly string[];
  /** The indexes of the notes that are the texts of gaps. Further notes may only be appended. */
  readonly gapNotes?: readonly number[];
  /** The parts of the input that will not be checked. */
  readonly gaps?: readonly Gap[];
}

/** Joins remarks in the given order. A string is a note that is not a gap. */
export function joinRemarks(parts: readonly (Remarks | Gap | string)[]): Required<Remarks> {
  const notes: string[] = [];
  const gapNotes: number[] = [];
  const gaps: Gap[] = [];
  for (const part of parts.map(asRemarks)) {
    for (const index of part.gapNotes ?? []) gapNotes.push(notes.length + index);
    for (const note of part.notes) notes.push(note);
    for (const gap of part.gaps ?? []) gaps.push(gap);
  }
  return { notes, gapNotes, gaps };
}

function asRemarks(part: Remarks | Gap | string): Remarks {
  if (typeof part === 'string') return { notes: [part] };
  return 'notes' in part ? part : { notes: [part.text], gapNotes: [0], gaps: [part] };
}

export function notesOtherThanGaps({ notes, gapNotes = [] }: Remarks): string[] {
  const omitted = new Set(gapNotes);
  return notes.filter((_, index) => !omitted.has(index));
}
