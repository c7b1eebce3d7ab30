/**
 * Shows the progress of searches on stderr: depth, distinct states, states per second, queue length
 * and estimated time left. TLC 1.7 reports only once a minute, so between reports only the elapsed
 * time changes.
 *
 * Invariant: a rate or an estimate comes from two samples of one search by one checker.
 */
import { counted, formatInteger } from '../../../base/text/quantities.ts';
import {
  isLive,
  makeProgress,
  type Progress,
  type ProgressOptions,
} from '../../../report/text/progress.ts';
import type { TlcProgress } from '../../../tla/tlc/result.ts';

export interface ProgressSample extends TlcProgress {
  /** Seconds since the search started. */
  readonly at: number;
}

const tickMs = 1_000;
/** TLC reports twice as it ends, and so close a pair of samples gives no usable rate. */
const sampleGapSecondsMin = 0.25;

/**
 * Estimates the remaining time from the latest rate at which states were expanded. That needs their
 * `total`, because a queue that shrinks may grow again. With temporal properties, the search for
 * cycles may take many times as long as the states, so there is no estimate either.
 */
export function formatEstimate(samples: readonly ProgressSample[], total?: number): string {
  const last = samples.at(-1);
  const previous = samples.at(-2);
  if (last === undefined || previous === undefined || total === undefined) return '';
  if (last.phase !== 'search' || last.checksLiveness || last.distinct > total) return '';
  const expanded = ({ distinct, queue }: ProgressSample): number => distinct - queue;
  const perSecond = (expanded(last) - expanded(previous)) / (last.at - previous.at);
  const remaining = total - expanded(last);
  return perSecond > 0 && remaining > 0 ? `about ${formatElapsed(remaining / perSecond)} left` : '';
}

export function formatElapsed(totalSeconds: number): string {
  const rounded = Math.round(totalSeconds);
  if (rounded < 100) return `${rounded} s`;
  const minutes = Math.round(rounded / 60);
  return minutes < 100 ? `${minutes} min` : `${(minutes / 60).toFixed(1)} h`;
}

/** The rate between the last two samples. It is unknown when the search began, so one has none. */
function formatSpeed(samples: readonly ProgressSample[]): string[] {
  const [last, previous] = [samples.at(-1), samples.at(-2)];
  if (last === undefined || previous === undefined) return [];
  const perSecond = (last.generated - previous.generated) / (last.at - previous.at);
  return [`${formatInteger(Math.round(perSecond))} states/s`];
}

/** `total` is the number of distinct states that the engine found, if it has finished. */
export function progressText(
  samples: readonly ProgressSample[],
  elapsed: number,
  total?: number,
): string {
  const last = samples.at(-1);
  const elapsedText = formatElapsed(elapsed);
  if (last === undefined) return total === undefined ? elapsedText : `TLC, ${elapsedText}`;
  if (last.phase === 'audit') return `TLC checks a sample of the states, ${elapsedText}`;
  if (last.phase === 'histories')
    return `histories, ${counted(last.distinct, 'distinct state')}, ${elapsedText}`;
  if (last.phase === 'sampling')
    return `${counted(last.generated, 'step')}, at least ${counted(last.distinct, 'distinct state')}, depth ${formatInteger(last.depth)}, ${elapsedText}`;
  // Under a VIEW or a SYMMETRY, TLC may find more states than the engine.
  const share =
    total !== undefined && last.distinct <= total ? ` of the engine’s ${formatInteger(total)}` : '';
  const parts =
    last.phase === 'simulation'
      ? [`${formatInteger(last.generated)} states of random behaviours`, ...formatSpeed(samples)]
      : [
          `depth ${formatInteger(last.depth)}`,
          `${formatInteger(last.distinct)}${share} distinct states`,
          ...formatSpeed(samples),
          last.queue > 0 && `${formatInteger(last.queue)} on the queue`,
          last.phase === 'liveness' ? 'checking liveness' : formatEstimate(samples, total),
        ];
  return [last.checker ?? 'TLC', ...parts, elapsedText].filter(Boolean).join(', ');
}

/** Returns the new sample, after an earlier one of the same search if there is a suitable one. */
function withSample(samples: readonly ProgressSample[], sample: ProgressSample): ProgressSample[] {
  const last = samples.at(-1);
  if (!last || last.checker !== sample.checker || last.generated > sample.generated)
    return [sample];
  // When TLC begins to check liveness, it has no new counts.
  if (sample.phase === 'liveness') return samples.with(-1, { ...last, phase: sample.phase });
  const previous = samples.findLast(({ at }) => sample.at - at >= sampleGapSecondsMin);
  return previous ? [previous, sample] : [sample];
}

interface RunProgress {
  report(progress: TlcProgress): void;
  /** Starts the progress of TLC, which should find this many distinct states if that is known. */
  handOver(distinct?: number): void;
  /** Prints a permanent line. */
  note(text: string): void;
  end(text: string): void;
}

export interface ChecksProgress {
  start(name: string): RunProgress;
  end(): void;
}

type Options = ProgressOptions & { readonly now?: () => number };

export function createChecksProgress(options: Options): ChecksProgress {
  const progress = makeProgress(options);
  return { start: (name) => trackRun(progress, name, options), end: () => progress.end() };
}

function trackRun(progress: Progress, name: string, options: Options): RunProgress {
  const isLiveLine = isLive(options);
  const now = options.now ?? ((): number => performance.now());
  const startedAt = now();
  let samples: ProgressSample[] = [];
  let total: number | undefined;
  const elapsed = (): number => (now() - startedAt) / 1000;
  const text = (): string => progressText(samples, elapsed(), total);
  const show = (): void => progress.detail(name, text());
  progress.started(name);
  const timer = isLiveLine ? setInterval(show, tickMs) : undefined;
  timer?.unref();
  return {
    report(report) {
      samples = withSample(samples, { ...report, at: elapsed() });
      if (report.checker === 'engine') total = undefined;
      if (isLiveLine) show();
      else progress.note(`${name}: ${text()}`);
    },
    handOver(distinct) {
      samples = [];
      total = distinct;
      show();
    },
    note: (line) => progress.note(`${name}: ${line}`),
    end(status) {
      clearInterval(timer);
      progress.finished(name, status);
    },
  };
}
