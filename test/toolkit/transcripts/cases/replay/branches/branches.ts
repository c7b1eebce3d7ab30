/** A pure binding, in whose code each of the six actions reaches a wrong state. */
interface State {
  readonly x: number;
}

const wrongStep = ({ x }: State) => (x === 0 ? { x: 7 } : undefined);

export const branches = {
  name: 'branches',
  spec: 'Branches.tla',
  model: 'Branches.cfg',
  init: (): State => ({ x: 0 }),
  view: (state: State) => state,
  actions: Object.fromEntries([...'ABCDEF'].map((name) => [name, wrongStep])),
};
