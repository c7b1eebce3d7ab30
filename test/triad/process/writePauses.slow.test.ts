import { expect, it } from 'vitest';
import type { Operation } from '../../../conformance/history.ts';
import { longestWriteMs } from './writePauses.ts';

/**
 * Builds a write in a client history, whose times are microseconds. The status `info` means that
 * the outcome is unknown, so the write has no return time.
 */
const put = (
  key: string,
  status: Operation['status'],
  fromMs: number,
  untilMs: number,
): Operation => ({
  process: `${fromMs}`,
  op: 'put',
  key,
  value: fromMs,
  status,
  invoke: fromMs * 1_000,
  return: status === 'info' ? null : untilMs * 1_000,
});

it.each(['info', 'fail'] as const)(
  'longestWriteMs counts a write with status %s as waiting until its key is written again',
  (status) => {
    const history = [put('a', status, 10, 11), put('b', 'ok', 20, 25), put('a', 'ok', 300, 310)];
    expect(longestWriteMs(history, [0, 50])).toBe(300);
    expect(longestWriteMs(history, [400, 500])).toBe(0);
    expect(longestWriteMs(history.slice(0, 2), [0, 50])).toBe(Infinity);
    expect(longestWriteMs(history.slice(1), [0, 50])).toBe(5);
  },
);
