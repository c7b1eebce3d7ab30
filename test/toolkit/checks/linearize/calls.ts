// Short histories, for the tests of claims and gaps.

import type { HistoryFindings, Operation } from '../../../../conformance/history.ts';

export type Call = readonly [op: string, value?: unknown, result?: unknown, more?: object];

/** One client makes these calls on one key, one after another. */
export function calls(...all: readonly Call[]): Operation[] {
  return all.map(([op, value = null, result = null, more], at) => {
    const times = { invoke: 2 * at, return: 2 * at + 1 };
    return { process: 1, op, key: 'k', value, result, ...times, status: 'ok', ...more };
  });
}

export const gapsOf = ({ gaps }: HistoryFindings): string[] =>
  gaps.map(({ id, name }) => (name === undefined ? id : `${id}:${name}`));

export const timedOut = { status: 'info', return: null };
export const nothingCompared = 'nothing-checked:linearizable';
