/** Lays out the running tasks of a command and how much is left, for a terminal. */
import { counted, formatInteger } from '../../base/text/quantities.ts';

export interface RunningTask {
  readonly name: string;
  readonly detail: string;
  readonly startMs: number;
}

export interface TaskList {
  /** In the order in which they started. */
  readonly running: readonly RunningTask[];
  readonly total: number;
  readonly done: number;
  /** The estimated share of the work that the unfinished tasks have, from 0 to 1. */
  readonly shareLeft: number;
  readonly startMs: number;
}

/** Takes at most half of the terminal's rows, so that the latest results stay in view. */
export function taskListLines(list: TaskList, nowMs: number, terminalRows: number): string[] {
  const { running, total, done, shareLeft } = list;
  const tasksLeft = `${formatInteger(total - done)} of ${counted(total, 'task')} left`;
  const percent = done === total ? 0 : Math.max(1, Math.round(shareLeft * 100));
  const summary = `${clock(nowMs - list.startMs)}  ${tasksLeft}, about ${percent}% of the work`;
  // The cursor rests in a blank first line, where typed characters overwrite nothing.
  const frame = ['', summary];
  const taskRows = Math.floor(terminalRows / 2) - frame.length;
  if (taskRows < 1) return [summary];
  const shown = running.length <= taskRows ? running : running.slice(0, taskRows - 1);
  const lines = shown.map(
    ({ name, detail, startMs }) => `  ${clock(nowMs - startMs)}  ${name}${detail && `: ${detail}`}`,
  );
  const hidden = running.length - shown.length;
  if (hidden > 0) lines.push(`  ${hidden}${shown.length > 0 ? ' more' : ''} running`);
  return [...frame, ...lines];
}

function clock(elapsedMs: number): string {
  const seconds = Math.floor(elapsedMs / 1_000);
  return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}`;
}
