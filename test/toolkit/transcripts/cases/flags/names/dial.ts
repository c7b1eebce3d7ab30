import { defineBinding } from 'bisim';

interface Dial {
  readonly x: number;
  readonly top: number;
}

export default defineBinding<Dial>({
  name: 'dial',
  spec: 'specs/Dial.tla',
  init: ({ Top }) => ({ x: 0, top: Number(Top) }),
  view: ({ x }) => ({ x }),
  actions: {
    Up: (dial) => (dial.x < dial.top ? { ...dial, x: dial.x + 1 } : undefined),
    Reset: (dial) => (dial.x === 3 ? { ...dial, x: 0 } : undefined),
  },
});
