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

export const clearLine = '\r\u001b[2K';

export const isLive = ({ sink, environment }: Omit<ProgressOptions, 'total'>): boolean =>
  sink.isTTY === true && !environment['CI'] && environment['TERM'] !== 'dumb';

export const usesColour = (output: Omit<ProgressOptions, 'total'>): boolean =>
  isLive(output) && output.environment['NO_COLOR'] === undefined;

export function makeProgress({ sink, environment, total }: ProgressOptions): Progress {
  const isLiveLine = isLive({ sink, environment });
  const isDimmed = usesColour({ sink, environment });
  const running = new Map<string, string>();
  let done = 0;
  let lastHeading: string | undefined;
  const count = (): string => `[${formatInteger(done)}/${formatInteger(total)}]`;
  const draw = (): void => {
    if (!isLiveLine) return;
    const tasks = [...running].map(([task, text]) => (text === '' ? task : `${task} ${text}`));
    const line = terminalText(`${count()} ${tasks.join(' · ')}`).slice(0, (sink.columns ?? 80) - 1);
    sink.write(`${clearLine}${isDimmed ? `\u001b[2m${line}\u001b[22m` : line}`);
  };
  const print = (text: string, heading = lastHeading): void => {
    const lines = heading === lastHeading ? text : `${heading}\n${text}`;
    lastHeading = heading;
    sink.write(`${isLiveLine ? clearLine : ''}${terminalText(lines)}\n`);
    draw();
  };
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
      running.clear();
      if (isLiveLine) sink.write(clearLine);
    },
  };
}
