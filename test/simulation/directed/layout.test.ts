import { expect, it } from 'vitest';
import { layoutOf } from './layout.ts';
import { constantsOf } from './specValues.ts';

it('gives a reason, and no layout, for a counterexample of a proved module', () => {
  const constants = { Replica: new Set(['a', 'b', 'c']), Storage: new Set(['a', 'b']), Term: 1 };
  expect(layoutOf(constantsOf({ constants, initial: {}, steps: [] }))).toBeTypeOf('string');
});
