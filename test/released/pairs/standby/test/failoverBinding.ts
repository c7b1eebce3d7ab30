import { defineRunningBinding } from 'bisim';
import { Failover } from '../src/failover.ts';

export const failover = defineRunningBinding<Failover>({
  name: 'failover',
  spec: 'specs/Failover.tla',
  model: 'specs/Failover.cfg',
  overlap: false,
  start: () => new Failover(['west', 'east', 'central']),
  actions: {
    Fail: (subject, { r }: { r: string }) => subject.fail(r),
    Recover: (subject, { r }: { r: string }) => subject.recover(r),
  },
  observe: ({ active, down }) => ({ active, down: new Set(down) }),
});
