import { stripVTControlCharacters } from 'node:util';
import { expect, it, onTestFinished, vi } from 'vitest';
import { makeProgress } from '../../../conformance/report/text/progress.ts';

it.each([false, true])(
  'keeps interleaved lines under their own headings (terminal: %s)',
  (isTTY) => {
    let output = '';
    const sink = { isTTY, write: (text: string) => (output += text) };
    const progress = makeProgress({ sink, environment: {}, total: 3 });
    for (const task of ['a1', 'a2', 'b1']) progress.started(task);
    progress.finished('a1', 'ok', 'A');
    progress.note('warning: slow', 'B');
    progress.finished('b1', 'ok', 'B');
    progress.finished('a2', 'ok', 'A');
    progress.end();
    // A terminal erases the live line, which is whatever precedes a carriage return.
    const screen = stripVTControlCharacters(output).replace(/[^\n]*\r/g, '');
    expect(screen).toBe('A\n[1/3] a1: ok\nB\nwarning: slow\n[2/3] b1: ok\nA\n[3/3] a2: ok\n');
  },
);

it('names the running tasks in a log that would otherwise stay silent', () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const write = vi.fn<(text: string) => void>();
  const progress = makeProgress({ sink: { write }, environment: {}, total: 1, hasHeartbeat: true });
  progress.started('Large');
  vi.advanceTimersByTime(30_000);
  progress.end();
  vi.advanceTimersByTime(60_000);
  expect(write.mock.calls).toEqual([['still running: Large\n']]);
});
