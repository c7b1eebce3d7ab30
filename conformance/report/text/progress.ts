/**
 * Reports progress on stderr: as permanent lines, below which a terminal also shows what is running.
 *
 * Invariant: Control characters are written only to a terminal, and colour is used only if NO_COLOR
 * is unset.
 */
import { formatInteger } from '../../base/text/quantities.ts';
import { openLiveArea, type ProgressSink } from './liveArea.ts';
import { taskListLines, type RunningTask } from './taskList.ts';
import { terminalText } from './terminalText.ts';

export type { ProgressSink } from './liveArea.ts';

export interface ProgressOptions {
  readonly sink: ProgressSink;
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly total: number;
  /**
   * The sum of the tasks' weights. With it, a terminal shows how much is left and a line for each
   * running task, instead of one line for all.
   */
  readonly totalWeight?: number;
  /** Without a terminal, names the running tasks after each period of silence. */
  readonly hasHeartbeat?: boolean;
}

/** The object identifies the task, so names need not be unique. */
export interface WeightedTask {
  readonly name: string;
  /** Precedes the name in the task's permanent line, since tasks finish in any order. */
  readonly group?: string | undefined;
  readonly weight: number;
}

type ProgressTask = string | WeightedTask;

export interface Progress {
  /** Marks a task as running. `detail` may then update its status any number of times. */
  started(task: ProgressTask): void;
  detail(task: ProgressTask, text: string): void;
  finished(task: ProgressTask, text?: string): void;
  /** Takes a task that turned out to have nothing to do out of the total. */
  dropped(task: ProgressTask): void;
  /** Prints a permanent line, whether or not the output is a terminal. */
  note(text: string, style?: { readonly isBold: boolean }): void;
  end(): void;
}

const heartbeatMs = 30_000;
const redrawMs = 200;
const rowsDefault = 24;

export const isLive = ({ sink, environment }: Omit<ProgressOptions, 'total'>): boolean =>
  sink.isTTY === true && !environment['CI'] && environment['TERM'] !== 'dumb';

export const usesColour = (output: Omit<ProgressOptions, 'total'>): boolean =>
  isLive(output) && output.environment['NO_COLOR'] === undefined;

const weighted = (task: ProgressTask): WeightedTask =>
  typeof task === 'string' ? { name: task, weight: 1 } : task;

export function makeProgress(options: ProgressOptions): Progress {
  const { sink, hasHeartbeat } = options;
  let { total, totalWeight } = options;
  const hasColour = usesColour(options);
  const area = isLive(options) ? openLiveArea(sink, { isDimmed: hasColour }) : undefined;
  const running = new Map<ProgressTask, RunningTask>();
  const startMs = performance.now();
  let done = 0;
  let doneWeight = 0;
  const count = (): string => `[${formatInteger(done)}/${formatInteger(total)}]`;
  const tasks = (): string =>
    [...running.values()].map(({ name, detail }) => `${name} ${detail}`.trimEnd()).join(' · ');
  const liveLines = (): string[] => {
    if (totalWeight === undefined) return [`${count()} ${tasks()}`];
    const shareLeft = 1 - doneWeight / (totalWeight || 1);
    const list = { running: [...running.values()], total, done, shareLeft, startMs };
    return taskListLines(list, performance.now(), sink.rows || rowsDefault);
  };
  const draw = (): void => area?.draw(liveLines());
  const note: Progress['note'] = (text, style) => {
    const line = terminalText(text);
    if (area === undefined) sink.write(`${line}\n`);
    else area.print(hasColour && style?.isBold ? `\u001b[1m${line}\u001b[22m` : line);
    heartbeat?.refresh();
    draw();
  };
  const beat = (): void => note(`still running: ${tasks()}`);
  const heartbeat = hasHeartbeat && !area ? setInterval(beat, heartbeatMs).unref() : undefined;
  const hasList = area !== undefined && totalWeight !== undefined;
  const redrawTimer = hasList ? setInterval(draw, redrawMs).unref() : undefined;
  return {
    started(task) {
      running.set(task, { name: weighted(task).name, detail: '', startMs: performance.now() });
      draw();
    },
    detail(task, detail) {
      const before = running.get(task);
      if (before !== undefined) running.set(task, { ...before, detail });
      // The list would flicker if each of its tasks redrew it.
      if (!hasList) draw();
    },
    finished(task, text) {
      const { name, group, weight } = weighted(task);
      running.delete(task);
      done += 1;
      doneWeight += weight;
      const label = group === undefined ? name : `${group} > ${name}`;
      if (text !== undefined) note(`${count()} ${label}: ${text}`);
    },
    dropped(task) {
      running.delete(task);
      total -= 1;
      if (totalWeight !== undefined) totalWeight -= weighted(task).weight;
    },
    note,
    end() {
      clearInterval(heartbeat);
      clearInterval(redrawTimer);
      running.clear();
      area?.close();
    },
  };
}
