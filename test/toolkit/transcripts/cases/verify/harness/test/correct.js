// Runs the register's code along a behaviour, and reports where its value differs from the model's.
import { answer, apply, invoke } from '../src/register.ts';

const actions = { Invoke: invoke, Apply: apply, Answer: answer };

export const correct = {
  async follow({ initial, steps }) {
    let state = initial;
    for (const [index, step] of steps.entries()) {
      state = actions[step.action](state, ...step.args);
      if (state.value !== step.state.value)
        return {
          deviation: { step: index + 1, reason: `the value is ${state.value}` },
          counts: {},
        };
    }
    return { counts: { steps: steps.length } };
  },
  run: async () => ({ counts: { restarts: 1 } }),
  controls: { 'a lost write': async () => ({ failure: 'lost', counts: {} }) },
  required: ['steps'],
  fast: { tours: 1, seeds: 3 },
  long: { tours: 1, seeds: 5 },
};
