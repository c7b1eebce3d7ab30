import { defineRunningBinding } from 'bisim';
import { Queue } from '../index.js';

export const binding = defineRunningBinding<Queue>({
  name: 'queue',
  spec: 'specs/Queue.tla',
  model: 'specs/Queue.cfg',
  deterministic: true,
  overlap: false,
  start: ({ Capacity }) => new Queue({ capacity: Number(Capacity) }),
  actions: {
    Offer: (queue, { i }: { i: string }) => queue.offer(i),
    Poll: (queue) => queue.poll() !== undefined,
  },
  observe: (queue) => ({ items: [...queue.items] }),
});
