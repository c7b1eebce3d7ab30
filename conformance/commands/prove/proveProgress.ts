import type { ProofProgress } from '../../prove/run.ts';
import { isLive } from '../../report/progress.ts';
import type { CommandContext } from '../command.ts';

const clearLine = '\r\u001b[2K';

export interface ProveProgress {
  readonly update: (progress: ProofProgress) => void;
  readonly show: (activity: string) => void;
  end(): void;
}

/** One live line on a terminal, and a plain line every ten seconds elsewhere. */
export function proveProgress({ progress: sink, environment }: CommandContext): ProveProgress {
  const live = isLive({ sink, environment });
  let line = 'reading the spec';
  const draw = (): void => {
    sink.write(live ? clearLine + line.slice(0, (sink.columns || 80) - 1) : `${line}\n`);
  };
  const timer = setInterval(draw, live ? 100 : 10_000);
  return {
    update({ isInstance, proved, total, activity }) {
      line = `[${proved}/${total}] ${isInstance ? 'cfg' : 'open'} constants: ${activity}`;
    },
    show(activity) {
      line = activity;
    },
    end() {
      clearInterval(timer);
      if (live) sink.write(clearLine);
    },
  };
}
