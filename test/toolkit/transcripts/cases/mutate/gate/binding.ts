import { inc, reset, special } from './gate.ts';

interface Constants {
  readonly Max: number;
  readonly Extra: number;
}

export const gate = {
  name: 'gate',
  spec: 'Gate.tla',
  model: 'Gate.cfg',
  hidden: ['noted'],
  init: () => 0,
  decode: ({ n }: { n: number }) => n,
  view: (n: number) => ({ n }),
  actions: {
    Inc: (n: number, _args: unknown, _choice: unknown, { Max }: Constants) => inc(n, Max),
    Reset: (n: number, _args: unknown, _choice: unknown, { Max }: Constants) => reset(n, Max),
    Special: (_n: number, _args: unknown, _choice: unknown, { Extra }: Constants) => special(Extra),
  },
};
