interface State {
  readonly n: number;
}

export const ring = {
  name: 'ring',
  spec: 'Ring.tla',
  model: 'Ring.cfg',
  init: (): State => ({ n: 0 }),
  view: (state: State) => state,
  actions: { Turn: ({ n }: State): State => ({ n: (n + 1) % 3 }) },
};
