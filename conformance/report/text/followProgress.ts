/** The status of `validate --follow`: one live line on a terminal, occasional lines elsewhere. */
import { counted } from '../../base/text/quantities.ts';
import type { FollowOptions } from '../../checks/validate/followTrace.ts';
import { isLive, makeProgress, type ProgressOptions } from './progress.ts';

const plainStatusIntervalMs = 5000;

interface FollowProgress extends Required<Pick<FollowOptions, 'onAccepted' | 'onNote'>> {
  end(): void;
}

export function createFollowProgress(
  name: string,
  options: Omit<ProgressOptions, 'total'>,
): FollowProgress {
  const progress = makeProgress({ ...options, total: 1 });
  const task = `following ${name}:`;
  let status = '';
  let printedStatus = '';
  const print = (): void => {
    if (!isLive(options) && status !== printedStatus) progress.note(`${task} ${status}`);
    printedStatus = status;
  };
  const timer = setInterval(print, plainStatusIntervalMs);
  progress.started(task);
  return {
    onAccepted(events) {
      status = `${counted(events, 'event')} matched so far (Ctrl-C stops)`;
      progress.detail(task, status);
      if (printedStatus === '') print();
    },
    onNote: (text) => progress.note(`note: ${text}`),
    end() {
      clearInterval(timer);
      progress.end();
    },
  };
}
