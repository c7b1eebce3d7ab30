import type { RunningBinding, Runtime } from 'bisim';
import type Breaker from 'opossum';

interface Subject {
  readonly runtime: Runtime;
  readonly breaker: Breaker<[string]>;
  /** The calls in flight, each with a callback that completes it with one of the spec's results. */
  readonly flying: Map<string, (result: string) => void>;
}

export const bindBreaker = (Library: typeof Breaker): RunningBinding<Subject> => ({
  name: 'breaker',
  spec: 'opossum/Breaker.tla',
  model: 'opossum/Breaker.cfg',
  deterministic: true,
  hidden: ['trial'],
  start: (_constants, _initial, runtime) => {
    const flying: Subject['flying'] = new Map();
    const call = async (c: string) => {
      const result = await new Promise<string>((end) => flying.set(c, end));
      if (result !== 'ok') throw new Error(result);
    };
    const breaker = new Library(call, {
      timeout: false,
      errorThresholdPercentage: 0.001,
      resetTimeout: 100,
      rollingCountTimeout: 1e8,
      errorFilter: (error: Error) => error.message === 'filtered',
    });
    return { runtime, breaker, flying };
  },
  actions: {
    Admit: ({ breaker, flying }, { c }: { c: string }) => {
      if (flying.has(c)) return false;
      breaker.fire(c).catch(() => {});
      return flying.has(c);
    },
    Finish: ({ flying }, { c, r }: { c: string; r: string }) => {
      flying.get(c)?.(r);
      return flying.delete(c);
    },
    Wait: ({ breaker, runtime }) => breaker.opened && runtime.advance(100),
  },
  observe: ({ breaker, flying }) => ({
    state: breaker.opened ? 'open' : breaker.halfOpen ? 'half' : 'closed',
    flying: new Set(flying.keys()),
  }),
  stop: ({ breaker }) => breaker.shutdown(),
});
