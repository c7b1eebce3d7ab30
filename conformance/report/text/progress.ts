/**
 * Reports progress on stderr: as one live line on a terminal, and as plain lines elsewhere.
 *
 * Invariants:
 * - Control characters are written only to a terminal, and colour is used only if NO_COLOR is unset.
 * - The nearest heading above a permanent line is the line's own. Concurrent tasks finish in any
 *   order, so a heading is printed with its lines, and again if another heading came between them.
 */
import { formatInteger } from './columns.ts';
import { terminalText } from './terminalText.ts';

export interface ProgressSink {
  readonly isTTY?: boolean | undefined;
  readonly columns?: number | undefined;
  write(text: string): unknown;
}

export interface ProgressOptions {
  readonly sink: ProgressSink;
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly total: number;
  /** Without a live line, names the running tasks after each period of silence. */
  readonly hasHeartbeat?: boolean;
}

export interface Progress {
  /** Marks a task as running. `detail` may then update its status any number of times. */
  started(task: string): void;
  detail(task: string, text: string): void;
  finished(task: string, text?: string, heading?: string): void;
  /** Prints a permanent line, whether or not the output is a terminal. */
  note(text: string, heading?: string): void;
  end(): void;
}

const heartbeatMs = 30_000;
export const clearLine = '\r\u001b[2K';

export const isLive = ({ sink, environment }: Omit<ProgressOptions, 'total'>): boolean =>
  sink.isTTY === true && !environment['CI'] && environment['TERM'] !== 'dumb';

export const usesColour = (output: Omit<ProgressOptions, 'total'>): boolean =>
  isLive(output) && output.environment['NO_COLOR'] === undefined;

export function makeProgress(options: ProgressOptions): Progress {
  const { sink, total, hasHeartbeat } = options;
  const isLiveLine = isLive(options);
  const isDimmed = usesColour(options);
  const running = new Map<string, string>();
  let done = 0;
  let lastHeading: string | undefined;
  const count = (): string => `[${formatInteger(done)}/${formatInteger(total)}]`;
  const tasks = (): string => [...running].map((each) => each.join(' ').trimEnd()).join(' · ');
  const draw = (): void => {
    if (!isLiveLine) return;
    const line = terminalText(`${count()} ${tasks()}`).slice(0, (sink.columns ?? 80) - 1);
    sink.write(`${clearLine}${isDimmed ? `\u001b[2m${line}\u001b[22m` : line}`);
  };
  const print = (text: string, heading = lastHeading): void => {
    const lines = heading === lastHeading ? text : `${heading}\n${text}`;
    lastHeading = heading;
    sink.write(`${isLiveLine ? clearLine : ''}${terminalText(lines)}\n`);
    timer?.refresh();
    draw();
  };
  const beat = (): void => print(`still running: ${tasks()}`);
  const timer = hasHeartbeat && !isLiveLine ? setInterval(beat, heartbeatMs).unref() : undefined;
  return {
    started(task) {
      running.set(task, '');
      draw();
    },
    detail(task, text) {
      if (running.has(task)) running.set(task, text);
      draw();
    },
    finished(task, text, heading) {
      running.delete(task);
      done += 1;
      if (text !== undefined) print(`${count()} ${task}: ${text}`, heading);
    },
    note: print,
    end() {
      clearInterval(timer);
      running.clear();
      if (isLiveLine) sink.write(clearLine);
    },
  };
}
