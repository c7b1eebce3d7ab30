import type { RunningBinding, Runtime } from 'bisim';

interface Queue {
  readonly size: number;
  readonly pending: number;
  add(task: () => Promise<void>): Promise<unknown>;
}

type Library = new (options: { intervalCap: number; interval: number }) => Queue;

interface Subject {
  readonly runtime: Runtime;
  readonly queue: Queue;
  readonly most: number; // The model's limit on the number of unfinished tasks.
  readonly ends: (() => void)[]; // A callback that completes each running task.
}

export const bindFixed = (Queue: Library): RunningBinding<Subject> => ({
  name: 'fixed window',
  spec: 'p-queue/Fixed.tla',
  model: 'p-queue/Fixed.cfg',
  deterministic: true,
  hidden: ['count', 'left'],
  start: ({ Cap, Window, Most }, _initial, runtime) => ({
    runtime,
    // A window ends just before a tick, so no call falls on its boundary.
    queue: new Queue({ intervalCap: Cap as number, interval: (Window as number) * 100 - 1 }),
    most: Most as number,
    ends: [],
  }),
  actions: {
    Add: ({ queue, most, ends }) =>
      queue.size + queue.pending < most &&
      void queue.add(() => new Promise((end) => ends.push(end))),
    Done: ({ ends }) => ends.length > 0 && ends.shift()!(),
    Tick: ({ runtime }) => runtime.advance(100),
  },
  observe: ({ queue }) => ({ size: queue.size, pending: queue.pending }),
});
