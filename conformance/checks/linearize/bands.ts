/**
 * Reads the bands of a timeline, which are the intervals to highlight, such as faults and leader
 * changes. The file has one JSON object per line, such as `{"from": 120, "to": 180, "label":
 * "partition"}`, in the history's time unit.
 */
import { attempt } from '../../base/errors/attempt.ts';
import type { Band } from '../../results/history/timeline.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { NotUtf8Error, readText } from '../../base/io/utf8.ts';

export function readBands(path: string): Band[] {
  return readFaults(path)
    .split('\n')
    .flatMap((line, index): Band[] =>
      line.trim() === '' ? [] : [parseBand(line, `${path}:${index + 1}`)],
    );
}

function readFaults(path: string): string {
  try {
    return readText(path);
  } catch (cause) {
    if (cause instanceof NotUtf8Error) throw cause;
    const reason = cause instanceof Error ? cause.message : String(cause);
    throw new UsageError(
      'no-faults',
      `${path} cannot be read: ${reason}`,
      'Correct --faults.',
      cause,
    );
  }
}

function parseBand(line: string, location: string): Band {
  const parsed = attempt((): unknown => JSON.parse(line));
  const { from, to, label } = (parsed ?? {}) as Record<string, unknown>;
  if (typeof from === 'number' && typeof to === 'number' && typeof label === 'string') {
    return { from, to, label };
  }
  throw new UsageError(
    'no-faults',
    `${location}: expected a fault`,
    'Write {"from": 120, "to": 180, "label": "partition"}, one per line.',
  );
}
