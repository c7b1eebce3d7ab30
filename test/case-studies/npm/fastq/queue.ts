import type { RunningBinding } from 'bisim';

interface Queue {
  concurrency: number;
  readonly paused?: boolean;
  push(task: null): void;
  pause(): unknown;
  resume(): unknown;
  length(): number;
}

type Library = (worker: (task: null, done: (error: null) => void) => void, limit: number) => Queue;

interface Subject {
  readonly queue: Queue;
  readonly most: number; // The model's limit on the number of waiting tasks.
  readonly ends: ((error: null) => void)[]; // A callback that completes each running task.
}

export const bindQueue = (fastq: Library): RunningBinding<Subject> => ({
  name: 'queue',
  spec: 'fastq/Queue.tla',
  model: 'fastq/Queue.cfg',
  deterministic: true,
  start: ({ Most }) => {
    const ends: Subject['ends'] = [];
    return { queue: fastq((_task, done) => ends.push(done), 1), most: Most as number, ends };
  },
  actions: {
    Push: ({ queue, most }) => queue.length() < most && queue.push(null),
    Done: ({ ends }) => ends.length > 0 && ends.shift()!(null),
    Pause: ({ queue }) => !queue.paused && queue.pause(),
    Resume: ({ queue }) => queue.paused && queue.resume(),
    SetLimit: ({ queue }, { l }: { l: number }) =>
      l !== queue.concurrency && (queue.concurrency = l),
  },
  observe: ({ queue, ends }) => ({
    waiting: queue.length(),
    running: ends.length,
    limit: queue.concurrency,
    paused: queue.paused === true,
  }),
});
