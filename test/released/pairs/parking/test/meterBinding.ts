import { defineRunningBinding, type Runtime } from 'bisim';
import { Meter } from '../src/meter';

export const meter = defineRunningBinding<{ subject: Meter; runtime: Runtime }>({
  name: 'meter',
  spec: 'specs/Meter.tla',
  model: 'specs/Meter.cfg',
  deterministic: true,
  overlap: false,
  start: (_constants, _initial, runtime) => ({ subject: new Meter(), runtime }),
  actions: {
    Pay: ({ subject }) => subject.pay(),
    Tick: ({ subject, runtime }) => subject.minutesLeft > 0 && runtime.advance(60_000),
  },
  observe: ({ subject }) => ({ left: subject.minutesLeft }),
});
