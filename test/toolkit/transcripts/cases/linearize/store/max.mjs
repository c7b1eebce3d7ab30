export const model = {
  name: 'max',
  operations: ['raise', 'top'],
  init: 0,
  step(state, { op, value, result }) {
    if (op === 'raise') return Math.max(state, value);
    return result === state ? state : undefined;
  },
};
