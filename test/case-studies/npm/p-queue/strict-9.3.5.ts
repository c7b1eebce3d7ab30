import type { RunningBinding, Runtime } from 'bisim';
import PQueue from 'p-queue';

interface Subject {
  readonly runtime: Runtime;
  readonly queue: PQueue;
  readonly most: number; // The model's limit on the number of waiting tasks.
  readonly ends: (() => void)[]; // A callback that completes each running task.
  readonly controllers: AbortController[];
}

export const strict: RunningBinding<Subject> = {
  name: 'sliding window',
  spec: 'p-queue/Rate.tla',
  model: 'p-queue/Rate.cfg',
  deterministic: true,
  hidden: ['ages'],
  start: ({ Cap, Window, Width, Most }, _initial, runtime) => ({
    runtime,
    queue: new PQueue({
      strict: true,
      intervalCap: Cap as number,
      interval: (Window as number) * 100,
      concurrency: Width as number,
    }),
    most: Most as number,
    ends: [],
    controllers: [],
  }),
  actions: {
    Add: ({ queue, most, ends, controllers }) => {
      if (queue.size >= most) return false;
      const controller = new AbortController();
      controllers.push(controller);
      const task = () => new Promise<void>((end) => ends.push(end));
      queue.add(task, { signal: controller.signal }).catch(() => {});
    },
    Done: ({ ends }) => ends.length > 0 && ends.shift()!(),
    Tick: ({ runtime }) => runtime.advance(100),
    Pause: ({ queue }) => !queue.isPaused && queue.pause(),
    Start: ({ queue }) => queue.isPaused && queue.start(),
    Clear: ({ queue }) => queue.size > 0 && queue.clear(),
    Abort: ({ queue, controllers }) => queue.size > 0 && controllers.pop()!.abort(),
  },
  observe: ({ queue }) => ({ size: queue.size, pending: queue.pending, paused: queue.isPaused }),
};
