interface State {
  readonly x: number;
}

export const dial = {
  name: 'dial',
  spec: 'Dial.tla',
  model: 'Dial.cfg',
  init: (): State => ({ x: 0 }),
  view: (state: State) => state,
  actions: {
    Reset: ({ x }: State): State | undefined => (x === 0 ? undefined : { x: 0 }),
    Put: (_: State, { v }: { v: number }): State | undefined => (v <= 3 ? { x: v } : undefined),
  },
};
