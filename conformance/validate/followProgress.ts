/** The status of `validate --follow`: one live line on a terminal, occasional lines elsewhere. */
import { grouped } from '../report/columns.ts';
import { isLive, makeProgress, type ProgressOptions } from '../report/progress.ts';
import type { FollowOptions } from './followTrace.ts';

const plainIntervalMs = 5000;

interface FollowProgress extends Required<Pick<FollowOptions, 'onAccepted' | 'onNote'>> {
  end(): void;
}

export function followProgress(name: string, o: Omit<ProgressOptions, 'total'>): FollowProgress {
  const progress = makeProgress({ ...o, total: 1 });
  const task = `following ${name}:`;
  let status = '';
  let printed = '';
  const print = (): void => {
    if (!isLive(o) && status !== printed) progress.note(`${task} ${status}`);
    printed = status;
  };
  const timer = setInterval(print, plainIntervalMs);
  progress.started(task);
  return {
    onAccepted(events) {
      status = `${grouped(events)} ${events === 1 ? 'event' : 'events'} accepted (Ctrl-C stops)`;
      progress.detail(task, status);
      if (printed === '') print();
    },
    onNote: (text) => progress.note(`note: ${text}`),
    end() {
      clearInterval(timer);
      progress.end();
    },
  };
}
