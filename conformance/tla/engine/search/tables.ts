import type { RecordSet } from './recordTable.ts';

/** The tables of a search, or something for each of them. */
export interface Tables<T = RecordSet> {
  readonly values: T;
  /** See flat/layout.ts. */
  readonly cells: T;
  /** A state is the record of its vector of bits. In the order of their indexes, they are the queue. */
  readonly states: T;
  /** Under a VIEW or a SYMMETRY, the key of each state's equivalence class. Otherwise empty. */
  readonly classes: T;
}

export const forEachTable = <T>(create: (name: keyof Tables) => T): Tables<T> => ({
  values: create('values'),
  cells: create('cells'),
  states: create('states'),
  classes: create('classes'),
});
