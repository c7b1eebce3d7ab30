/** A pure binding, with its code. */
interface State {
  readonly value: string;
  readonly call: Readonly<Record<string, string>>;
}

interface Args {
  readonly c: string;
}

const withCall = (s: State, c: string, phase: string): State => ({
  ...s,
  call: { ...s.call, [c]: phase },
});

export const register = {
  name: 'register',
  spec: 'Register.tla',
  model: 'Register.cfg',
  init: ({ Clients }: { Clients: ReadonlySet<string> }): State => ({
    value: 'none',
    call: Object.fromEntries([...Clients].map((c) => [c, 'idle'])),
  }),
  decode: ({ value, call }: State): State => ({ value, call: { ...call } }),
  view: (s: State) => s,
  actions: {
    Invoke: (s: State, { c }: Args) => (s.call[c] === 'idle' ? withCall(s, c, 'open') : undefined),
    Apply: (s: State, { c }: Args) =>
      s.call[c] === 'open' ? { ...withCall(s, c, 'applied'), value: c } : undefined,
    Answer: (s: State, { c }: Args) =>
      s.call[c] === 'applied' ? withCall(s, c, 'idle') : undefined,
  },
};
