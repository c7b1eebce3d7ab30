import { describe, expect, it } from 'vitest';
import {
  atom,
  call,
  integer,
  nextId,
  type Expr,
} from '../../../../conformance/tla/smt/logic/expr.ts';
import { and, atMost, eq, not } from '../../../../conformance/tla/smt/logic/operators.ts';
import { subsumes } from '../../../../conformance/tla/smt/logic/subsumption.ts';

const unknown = (name: string, sort = 'Int'): Expr => call({ id: nextId(), name, sort }, []);
const [a, b, c] = [unknown('a'), unknown('b'), unknown('c')];
const [w, x, y, z] = [unknown('w'), unknown('x'), unknown('y'), unknown('z')];

function threeDistinct(sort: string): Expr[] {
  const values = ['p', 'q', 'r'].map((name) => unknown(name, sort));
  return values.map((each, i) => not(eq(each, values.at(i - 1)!)));
}

describe('a query subsumes another', () => {
  const transitivity = [and(atMost(a, b), atMost(b, c)), not(atMost(a, c))];

  it('that has other names, another order and more conjuncts', () => {
    const premises = and(atMost(x, w), atMost(y, z), atMost(x, y));
    expect(subsumes(transitivity, [premises, not(atMost(x, z))])).toBe(true);
    expect(subsumes(threeDistinct('Text1'), threeDistinct('Model2'))).toBe(true);
  });

  it('only under one renaming for all conjuncts', () => {
    expect(subsumes(transitivity, [atMost(x, w), atMost(y, z), not(atMost(x, z))])).toBe(false);
  });

  it('only with the same built-in sorts', () => {
    expect(subsumes(threeDistinct('Bool'), threeDistinct('Int'))).toBe(false);
  });

  it('only with the same distinct atoms', () => {
    const [s, t] = [unknown('s', 'Text'), unknown('t', 'Text')];
    const isOn = eq(s, atom('"on"', 'Text'));
    expect(subsumes([isOn, eq(s, atom('"off"', 'Text'))], [isOn, eq(s, t)])).toBe(false);
  });

  it('only with the same axioms', () => {
    const isNotZero = (value: number): Expr[] => {
      const axiom = (): Expr => eq(chosen, integer(value));
      const chosen = call({ id: nextId(), name: 'choose', sort: 'Int', axiom }, []);
      return [not(eq(chosen, integer(0)))];
    };
    expect([0, 1].map((value) => subsumes(isNotZero(0), isNotZero(value)))).toEqual([true, false]);
  });
});
