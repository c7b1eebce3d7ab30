import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { moduleNames } from '../../../../conformance/tla/modules/moduleNames.ts';

const moduleOf = (body: string): string =>
  `Before == 1\n---- MODULE M ----\n${body}\n====\nAfter == 1`;

describe('the names of a module', () => {
  const { imports, exported, defined, introduced } = moduleNames(
    moduleOf(String.raw`
      EXTENDS A, B
      CONSTANTS N, Op(_, _)  VARIABLE x
      INSTANCE C  LOCAL INSTANCE D  Named(p) == INSTANCE E
      (* Commented == 1 *) Text == "Quoted == 1"
      LOCAL Hidden == LET Inner(q) == q IN \A u, v \in N : {w \in N : [k \in N |-> k] = w} = {}
      Apply(F(_), a) == F(a)
      fact[n \in N] == 1
      ---- MODULE Nested ----
      InNested == 1
      ====
      Last == 1`),
  );

  it('include the definitions that an extending module sees', () => {
    expect([...exported]).toEqual(['Named', 'Text', 'Apply', 'fact', 'Last']);
  });

  it('include LOCAL definitions among those it defines', () => {
    expect([...defined].filter((name) => !exported.has(name))).toEqual(['Hidden']);
  });

  it('include declarations, parameters and bound variables among those it introduces', () => {
    expect([...introduced].filter((name) => !defined.has(name)).join(' ')).toBe(
      'N Op x p Inner q u v w k F a n InNested',
    );
  });

  it('say how far each import is visible', () => {
    expect(imports.map(({ module, visibility }) => `${module} ${visibility}`)).toEqual([
      'A exported',
      'B exported',
      'C exported',
      'D local',
      'E named',
    ]);
  });
});

describe('the bound variables of an expression', () => {
  it.each([
    [String.raw`\A a \in {Used, 1}, b, c \in S : Used \in S`, 'a b c'],
    [String.raw`\E <<a, b>> \in S \X S : Op(1, Used \in S)`, 'a b'],
    [String.raw`[a, b \in S, c \in Op(1, Used) |-> 1]`, 'a b c'],
    [String.raw`{Op(a, b) : a \in S, b \in S}`, 'a b'],
    [String.raw`{<<Used, a>> : a \in S}`, 'a'],
    [String.raw`{<<a, b>> \in S : Used \in S}`, 'a b'],
    [String.raw`{\E a \in S : Used \in a, Used}`, 'a'],
    [String.raw`[][x \notin S /\ Used \in S => x' = [a \in S |-> 1]]_x`, 'a'],
    [String.raw`{Used \in S}`, ''],
    [String.raw`{1 :> Used, Used}`, ''],
    [String.raw`[field |-> Used \in S, other |-> 1]`, ''],
    [String.raw`f[Used \in S]`, ''],
  ])('%s are "%s"', (expression, names) => {
    const { introduced } = moduleNames(moduleOf(`ASSUME ${expression}`));
    expect([...introduced].join(' ')).toBe(names);
  });
});

it('can read the names of any text', async () => {
  const words = String.raw`top == ( ) [ ] , LET IN MODULE ==== (* " \A CONSTANT INSTANCE _ .`;
  const texts = fc.array(fc.constantFrom(...words.split(' '))).map((each) => each.join(' '));
  await fc.assert(
    fc.property(texts.map(moduleOf), (text) => {
      const { exported, introduced } = moduleNames(text);
      expect([...introduced]).toEqual(expect.arrayContaining([...exported]));
    }),
  );
});
