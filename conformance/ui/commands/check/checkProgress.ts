/**
 * Shows the progress of searches on stderr: depth, distinct states, states per second, queue length
 * and estimated time left. An estimate is shown only while the queue shrinks, because a growing
 * queue predicts nothing. TLC 1.7 reports only once a minute, so between reports only the elapsed
 * time changes.
 */
import { formatInteger } from '../../../report/text/columns.ts';
import {
  makeProgress,
  type Progress,
  type ProgressOptions,
} from '../../../report/text/progress.ts';
import type { TlcProgress } from '../../../tla/tlc/result.ts';

export interface Sample extends TlcProgress {
  /** Seconds since the search started. */
  readonly at: number;
}

const tickMs = 1_000;
/** Older samples say little about the rest of the search. */
const samplesMax = 4;

/** Estimates the remaining time from the latest rate at which the queue shrank. */
export function formatEstimate(samples: readonly Sample[]): string {
  const last = samples.at(-1);
  const previous = samples.at(-2);
  if (last === undefined || previous === undefined) return 'no estimate yet';
  if (last.phase !== 'search') return 'no estimate';
  // An empty queue does not mean that the search is nearly done: a narrow search can continue like
  // that indefinitely.
  if (last.queue === 0) return 'no estimate';
  if (last.queue >= previous.queue) return 'no estimate (the queue grows)';
  const perSecond = (previous.queue - last.queue) / Math.max(0.001, last.at - previous.at);
  return `about ${formatElapsed(last.queue / perSecond)} left`;
}

export function formatElapsed(totalSeconds: number): string {
  const rounded = Math.round(totalSeconds);
  if (rounded < 100) return `${rounded} s`;
  const minutes = Math.round(rounded / 60);
  return minutes < 100 ? `${minutes} min` : `${(minutes / 60).toFixed(1)} h`;
}

/** States per second between the last two samples, or since the start. */
function statesPerSecond(samples: readonly Sample[]): number {
  const last = samples.at(-1);
  if (last === undefined) return 0;
  const previous = samples.at(-2) ?? { generated: 0, at: 0 };
  return (last.generated - previous.generated) / Math.max(0.001, last.at - previous.at);
}

export function progressText(samples: readonly Sample[], elapsed: number): string {
  const last = samples.at(-1);
  const elapsedText = formatElapsed(elapsed);
  if (last === undefined) return elapsedText;
  const speed = `${formatInteger(Math.round(statesPerSecond(samples)))} states/s`;
  if (last.phase === 'simulation') {
    return `${formatInteger(last.generated)} states of random behaviours, ${speed}, ${elapsedText}`;
  }
  const parts = [
    `depth ${formatInteger(last.depth)}`,
    `${formatInteger(last.distinct)} distinct`,
    speed,
    `${formatInteger(last.queue)} on the queue`,
    last.phase === 'liveness' ? 'checking liveness' : formatEstimate(samples),
    elapsedText,
  ];
  return parts.join(', ');
}

interface RunProgress {
  report(progress: TlcProgress): void;
  /** Prints a permanent line. */
  note(text: string): void;
  end(text: string): void;
}

export interface ChecksProgress {
  start(name: string): RunProgress;
  end(): void;
}

export function createChecksProgress(
  options: ProgressOptions & { now?: () => number },
): ChecksProgress {
  const progress = makeProgress(options);
  const isLive = options.sink.isTTY === true && !options.environment['CI'];
  const now = options.now ?? ((): number => performance.now());
  return {
    start: (name) => trackRun(progress, name, isLive, now),
    end: () => progress.end(),
  };
}

function trackRun(
  progress: Progress,
  name: string,
  isLive: boolean,
  now: () => number,
): RunProgress {
  const startedAt = now();
  const samples: Sample[] = [];
  const elapsed = (): number => (now() - startedAt) / 1000;
  const show = (): void => progress.detail(name, progressText(samples, elapsed()));
  progress.started(name);
  const timer = isLive ? setInterval(show, tickMs) : undefined;
  timer?.unref();
  return {
    report(tlcProgress) {
      samples.push({ ...tlcProgress, at: elapsed() });
      if (samples.length > samplesMax) samples.shift();
      if (isLive) show();
      else progress.note(`${name}: ${progressText(samples, elapsed())}`);
    },
    note: (text) => progress.note(`${name}: ${text}`),
    end(text) {
      clearInterval(timer);
      progress.finished(name, text);
    },
  };
}
