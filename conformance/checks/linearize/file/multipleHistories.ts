/**
 * Support for files that contain several histories. The histories are independent, so each is read
 * and checked separately. `runs.json#2` names the second one.
 */
import { existsSync } from 'node:fs';
import { HistoryError } from '../../../base/errors/historyError.ts';

export class MultipleHistoriesError extends HistoryError {
  readonly count: number;

  constructor(name: string, count: number) {
    super(`${name}: contains ${count} histories: select one by number, as in runs.json#1`);
    this.count = count;
  }
}

export const formatHistoryPath = (file: string, history: number): string => `${file}#${history}`;

/** Splits a path such as `runs.json#2` into the file and the history number, if it has one. */
export function parseHistoryPath(path: string): {
  readonly file: string;
  readonly history?: number;
} {
  const [, file, number] = /^(.+)#([1-9]\d{0,8})$/.exec(path) ?? [];
  if (file === undefined || existsSync(path)) return { file: path };
  return { file, history: Number(number) };
}
