/** What turns the records of another program into ours, one after the other. */

import type { Suggested } from '../../columns.ts';

export type Fields = Readonly<Record<string, unknown>>;

export interface Adapter {
  /** The lines of our own format that a record stands for: none for what no client did. */
  take(record: Fields): readonly Fields[];
  /** Refuses what only all records together show. */
  finish?(): void;
  /** The fields that `take` has ignored so far. */
  readonly unread?: Iterable<string>;
  /** What the program means, known once all records are taken. */
  readonly suggested?: Suggested | undefined;
}
