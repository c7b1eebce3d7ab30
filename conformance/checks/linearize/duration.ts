/** Parses a duration on the command line: `10s`, `500ms`, `2m`, or a number of seconds. */
import { UsageError } from '../../base/errors/usageError.ts';

const units = { ms: 1, s: 1000, m: 60_000, h: 3_600_000 } as const;

export function durationMs(text: string): number {
  const match = /^(\d+(?:\.\d+)?)(ms|s|m|h)?$/.exec(text);
  const unit = (match?.[2] ?? 's') as keyof typeof units;
  const value = Number(match?.[1]) * units[unit];
  if (Number.isFinite(value) && value > 0) return value;
  throw new UsageError(
    'no-duration',
    `${text} is not a valid duration`,
    'Write 10s, 500ms, 2m or 1h.',
  );
}
