// Tests that Bisim's own evaluator (the engine) confirms the counterexamples of the SMT solver. The
// solver's models (assignments of constants and variables) are written by hand here, so that the
// tests can also supply wrong ones.
//
// A lemma is a conjunct of the invariant. A proof obligation says that Init establishes a lemma
// (initiation), that an action preserves it (consecution), that the invariant implies a property
// (implication), or that an expression always has a value (definedness).
import { beforeAll, describe, expect, it } from 'vitest';
import {
  confirmCounterexample,
  type CounterexampleInput,
} from '../../../../conformance/checks/prove/counterexample/counterexample.ts';
import { behaviourText } from '../../../../conformance/report/text/behaviourText.ts';
import { toCounterexampleView } from '../../../../conformance/report/text/proofText.ts';
import type { Model, Obligation } from '../../../../conformance/tla/smt/translation.ts';
import { parseCfg } from '../../../../conformance/tla/spec/cfg.ts';
import { contentKey } from '../../../../conformance/tla/spec/contentKey.ts';
import { loadSyntax } from '../../../../conformance/tla/spec/loadSpec.ts';
import { spanOf } from '../../../../conformance/tla/spec/syntax.ts';
import { createSpecFolder } from '../../tla/spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';

const { writeModule } = createSpecFolder();

const spec = String.raw`
EXTENDS Integers
CONSTANT Max
ASSUME 10 \div Max >= 0
VARIABLES x, y
Amount == Nat
Few == {0}
Init == x \in {0, 4} /\ y = 0
Add(n) == x + 2 * n <= Max /\ x' = x + 2 * n /\ y' = y
Copy == y' = x /\ x' = x
Divide == y = 5 /\ x' = 6 \div x /\ y' = y
Next == Copy \/ Divide \/ \E n \in Amount : Add(n)
Avoids == \A k \in {3, 6} : k > 0 => (x >= 0 /\ y # k)
Inv == /\ x \in 0..Max
       /\ Avoids
       /\ 1 \div (y + 1) >= 0
Small == x < 7
Slow == [][x' <= x + 2]_x`;

type ObligationFields = Pick<Obligation, 'kind' | 'action' | 'goal'>;
const copyPreservesAvoids: ObligationFields = {
  kind: 'consecution',
  action: 'Copy',
  goal: 'Avoids',
};

describe.skipIf(!hasJava)('confirmCounterexample', () => {
  let commonInput: Pick<CounterexampleInput, 'source' | 'input' | 'translation'>;

  beforeAll(async () => {
    const source = { module: await writeModule('Steps', spec) };
    const syntax = await loadSyntax(source, await contentKey(source));
    const definitionNamed = (name: string) => ({ name, span: syntax.named(name)!.span });
    const lemmas = syntax.operands(syntax.named('Inv')!.body!).map((each, i) => ({
      name: i === 1 ? 'Avoids' : `Inv!${i + 1}`,
      span: spanOf(each),
      invariant: 'Inv',
    }));
    const cfg = parseCfg('INIT Init NEXT Next CONSTANTS Max = 4 Amount <- Few');
    const actions = ['Add', 'Copy', 'Divide'].map(definitionNamed);
    const translation = { init: definitionNamed('Init'), actions, lemmas };
    commonInput = { source, input: { syntax, cfg, open: [] }, translation };
  });

  // `open` lists the names that are left arbitrary instead of taking their values from the cfg.
  const confirm = (obligation: ObligationFields, model: Partial<Model>, open = ['Max']) =>
    confirmCounterexample({
      ...commonInput,
      input: { ...commonInput.input, open },
      obligation: { id: '', span: commonInput.translation.init.span, queries: [], ...obligation },
      query: {},
      model: {
        constants: { Max: 9 },
        before: undefined,
        after: undefined,
        args: undefined,
        ...model,
      },
    });

  it.each([{ x: 3, y: 3 }, { x: 1, y: 3 }, undefined])(
    "shows the engine's step and the false conjunct, given the successor %j",
    async (after) => {
      const counterexample = await confirm(copyPreservesAvoids, { before: { x: 3, y: 0 }, after });
      expect(counterexample.overrides).toEqual({ Amount: 'Few' });
      expect(behaviourText(toCounterexampleView(counterexample)).split('\n')).toEqual([
        'Copy does not preserve Avoids: y # k is false for k = 3 (Steps.tla:14:49)',
        'Constants: Max = 9',
        'State 1 is unreachable: add a lemma that excludes it.',
        ' 1. a state that the lemmas allow',
        '      x = 3',
        '      y = 0',
        ' 2. Copy',
        '      y = 3 (was 0)',
      ]);
    },
  );

  it('finds an initial state that violates an unnamed conjunct', async () => {
    const obligation: ObligationFields = { kind: 'initiation', action: 'Init', goal: 'Inv!1' };
    expect(await confirm(obligation, { constants: { Max: 2 } })).toMatchObject({
      reachability: 'reachable',
      steps: [{ state: { x: '4', y: '0' } }],
      culprit: { text: String.raw`x \in 0..Max` },
    });
  });

  it('prefers a reachable violation of the same lemma', async () => {
    const obligation: ObligationFields = { kind: 'consecution', action: 'Divide', goal: 'Inv!1' };
    expect(
      await confirm(obligation, { constants: { Max: 2 }, before: { x: 1, y: 5 } }),
    ).toMatchObject({
      title: 'Inv!1 does not hold',
      reachability: 'reachable',
      steps: [{ state: { x: '4' } }],
    });
  });

  it('confirms a step over an infinite set that the cfg had overridden, and shows how to reach the step', async () => {
    const obligation: ObligationFields = { kind: 'implication', action: 'Add', goal: 'Slow' };
    const model = { before: { x: 0, y: 0 }, after: { x: 6, y: 0 }, args: [3] };
    expect(await confirm(obligation, model, ['Max', 'Amount'])).toMatchObject({
      confirmed: true,
      reachability: 'reachable',
      steps: [{}, { action: 'Add', args: [{ name: 'n', value: '3' }] }],
    });
  });

  it('confirms that the invariant does not imply a property', async () => {
    const counterexample = await confirm(
      { kind: 'implication', goal: 'Small' },
      { before: { x: 7, y: 0 } },
    );
    expect(counterexample).toMatchObject({ confirmed: true, culprit: { text: 'x < 7' } });
  });

  it.each([
    ['an action', { action: 'Divide' }, { before: { x: 0, y: 5 } }, 6],
    ['a lemma', { goal: 'Inv!3' }, { before: { x: 0, y: -1 } }, 1],
  ])('confirms a division by zero in %s', async (_title, obligation, model, dividend) => {
    expect(await confirm({ kind: 'definedness', ...obligation }, model)).toMatchObject({
      confirmed: true,
      culprit: { undefinedReason: String.raw`${dividend} \div 0` },
    });
  });

  const before = { x: 3, y: 0 };
  it.each<[string, string, ObligationFields, Partial<Model>]>([
    [
      'its constants violate an ASSUME',
      'the assumption at',
      copyPreservesAvoids,
      { before, constants: { Max: -1 } },
    ],
    [
      'its first state violates the induction hypothesis',
      'the hypothesis Avoids is false',
      copyPreservesAvoids,
      { before: { x: 3, y: 3 } },
    ],
    [
      'the goal holds after the given step',
      'Avoids holds',
      { ...copyPreservesAvoids, action: 'Add' },
      { before, after: { x: 3, y: 3 } },
    ],
    [
      'the goal holds after every step of the action',
      'Inv!1 holds',
      { ...copyPreservesAvoids, goal: 'Inv!1' },
      { before },
    ],
    [
      "a constant exceeds TLC's 32-bit integers",
      '32 bits',
      copyPreservesAvoids,
      { before, constants: { Max: 2n ** 70n } },
    ],
    ['its state has no finite value', 'state has no finite', copyPreservesAvoids, {}],
    [
      'its constants have no finite values',
      'constants have no finite',
      copyPreservesAvoids,
      { before, constants: undefined },
    ],
    [
      'the supposedly undefined expression has a value',
      'has a value',
      { kind: 'definedness', action: 'Copy' },
      { before },
    ],
    [
      "an expression only overflows TLC's 32-bit integers",
      '32 bits',
      { kind: 'definedness', goal: 'Inv!3' },
      { before: { x: 0, y: 2 ** 31 - 1 } },
    ],
  ])('does not confirm a model if %s', async (_title, reason, obligation, model) => {
    const counterexample = await confirm(obligation, model);
    expect(counterexample.confirmed).toBe(false);
    expect(counterexample.unconfirmedReason).toContain(reason);
  });

  it('does not mistake an infinite set for an undefined expression', async () => {
    const obligation: ObligationFields = { kind: 'definedness', action: 'Add' };
    const counterexample = await confirm(obligation, { before }, ['Max', 'Amount']);
    expect(counterexample.unconfirmedReason).toContain('all elements of Nat');
  });
});
