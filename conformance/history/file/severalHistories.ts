/**
 * A file of several histories. What one says is nothing to the others, so each is read and judged by
 * itself: `runs.json#2` is the second one.
 */
import { existsSync } from 'node:fs';
import { HistoryError } from '../operation.ts';

export class SeveralHistories extends HistoryError {
  readonly count: number;

  constructor(name: string, count: number) {
    super(`${name}: contains ${count} histories: select one by number, as in runs.json#1`);
    this.count = count;
  }
}

export const numbered = (file: string, history: number): string => `${file}#${history}`;

/** Which file is meant, and which of its histories where one is named. */
export function placeOf(path: string): { readonly file: string; readonly history?: number } {
  const [, file, number] = /^(.+)#([1-9]\d{0,8})$/.exec(path) ?? [];
  if (file === undefined || existsSync(path)) return { file: path };
  return { file, history: Number(number) };
}
