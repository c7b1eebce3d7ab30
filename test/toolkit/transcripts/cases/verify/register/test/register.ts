import { answer, apply, invoke } from '../src/register.ts';
import type { State } from '../src/register.ts';
type Args = { c: string };
export const register = {
  name: 'register',
  spec: 'specs/Register.tla',
  init: (constants: { Clients: ReadonlySet<string> }): State => ({
    value: 'none',
    call: Object.fromEntries([...constants.Clients].map((c) => [c, 'idle'])),
  }),
  decode: (model: State): State => ({ value: model.value, call: { ...model.call } }),
  view: (s: State) => ({ value: s.value, call: s.call }),
  actions: {
    Invoke: (s: State, { c }: Args) => invoke(s, c),
    Apply: (s: State, { c }: Args) => apply(s, c),
    Answer: (s: State, { c }: Args) => answer(s, c),
  },
  history(action: string, { c }: Args) {
    if (action === 'Invoke') return { type: 'invoke', process: c, op: 'put', key: 'k', value: c };
    if (action === 'Answer') return { type: 'return', process: c, result: null, status: 'ok' };
    return undefined;
  },
};
