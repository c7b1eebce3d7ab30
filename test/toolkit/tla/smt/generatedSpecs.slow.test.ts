// Tests that the SMT prover never proves a random spec in which Bisim's own evaluator (the engine)
// finds a violation or an evaluation error.
import { describe, expect, it } from 'vitest';
import { explore } from '../../../../conformance/tla/engine/explore.ts';
import { Untranslatable } from '../../../../conformance/tla/smt/translation.ts';
import { sharedModules, type ExpressionGenerator } from '../engine/anyModule.ts';
import { createSpecFolder } from '../spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';
import { constants, generate, grammar, header, scopes, variableTypes } from './grammar.ts';
import {
  catchUntranslatable,
  parse,
  programOf,
  proofResult,
  seeds,
  solverForTests,
  Tally,
  translationOf,
  tryEvaluate,
  type ParsedModule,
} from './harness.ts';
import { isLong } from '../../../tier.ts';

const { writeModule } = createSpecFolder();
const check = await solverForTests(50_000);
const tla = String.raw;

/**
 * Templates of actions. `«t»` is a placeholder for a random expression of type t, and `«t/u»` for
 * one that may use the bound name `$`, of type u. X and Y are the types of the variables, U is a
 * random type, and § is replaced with the index of the spec.
 */
const actions = [
  tla`«bool» /\ x' = «X» /\ UNCHANGED y`,
  tla`x' = «X» /\ y' = «Y»`,
  tla`x' \in «set X» /\ y' = y`,
  tla`\E $ \in «set U» : «bool/U» /\ x' = «X/U» /\ y' = «Y/U»`,
  tla`\E $ \in XSet§ : x' = $ /\ «bool/X» /\ UNCHANGED y`,
  tla`IF «bool» THEN x' = «X» /\ y' = y ELSE y' = «Y» /\ x' = x`,
  tla`y' = «Y» /\ CASE «bool» -> x' = «X» [] «bool» -> UNCHANGED x`,
  tla`(x' = «X» \/ x' = «X») /\ y' \in YSet§ /\ («bool» = TRUE)'`,
  tla`~ENABLED (x' \in «set X» /\ x' # x /\ y' = y) /\ y' = «Y» /\ x' = x`,
  tla`<<x' = «X» /\ y' = «Y»>>_x`,
];

/**
 * Generates the definitions of one spec. Most specs start in every state of the invariant, so that
 * they are safe only if it is inductive.
 */
function generateSpec(writer: ExpressionGenerator, index: number): string {
  const [xType, xSet, xSample = xSet] = writer.pick(variableTypes);
  const [yType, ySet, ySample = ySet] = writer.pick(variableTypes);
  const forms = [
    [xType, 'x'],
    [yType, 'y'],
    ['int', 'N'],
  ] as const;
  const fill = (form: string): string =>
    writer.fillTemplate(
      form.replace(/«.+?»/g, (placeholder) => placeholder.replace('X', xType).replace('Y', yType)),
      { forms, depth: writer.pick([0, 0, 1]) },
    );
  const literal = (type: string): string => writer.expression(type, { forms: [], depth: 0 });
  const predicate = fill(writer.pick(grammar.forms['bool']!));
  const goal = writer.pick([
    `x # ${literal(xType)}`,
    `x = ${literal(xType)} => y # ${literal(yType)}`,
    `x # ${literal(xType)} => (${predicate})`,
  ]);
  // The engine needs a bound for an infinite type. A finite type is sometimes left unbounded, so
  // that a step can violate it.
  const isBounded = xSample !== xSet || ySample !== ySet || writer.pick([true, false]);
  return tla`XSet§ == ${xSample}
YSet§ == ${ySample}
Small§ == x \in XSet§ /\ y \in YSet§
Types§ == x \in ${xSet} /\ y \in ${ySet}
Goal§ == ${goal}
Restated§ == ~~Goal§
Inv§ == Types§ /\ Goal§
Init§ == Small§ /\ ${writer.pick(['Goal§', 'Goal§', 'Goal§', `x = ${literal(xType)}`])}
Next§ == ((${fill(writer.pick(actions))}) \/ (${fill(writer.pick(actions))}))${isBounded ? " /\\ Small§'" : ''}
Steps§ == [][${writer.pick(['TRUE', 'TRUE', fill("x' # «X»")])}]_y`.replaceAll('§', `${index}`);
}

/**
 * Returns the engine's verdict. A spec without a violation is 'safe', or 'trivial' if its search
 * generated no state twice.
 */
async function classify(spec: ParsedModule, cfgText: string): Promise<string> {
  const program = await programOf(spec, cfgText);
  const found = tryEvaluate(() => explore(program, { checkDeadlock: false }));
  if (found?.verdict !== 'ok') return found?.verdict ?? 'error';
  return found.generated > found.distinct ? 'safe' : 'trivial';
}

/**
 * Tries two proofs of the same claims with intermediate lemmas. The first would succeed if a lemma
 * were assumed after a step, and the second if lemmas could prove each other.
 */
async function resultsWithLemmas(
  spec: ParsedModule,
  cfgText: string,
  i: number,
): Promise<string[]> {
  const proofs = [
    [cfgText, [`Restated${i}`]],
    [cfgText.replace(`Inv${i}`, `Types${i}`), [`Restated${i}`, `Goal${i}`]],
  ] as const;
  const results: string[] = [];
  for (const [cfg, lemmas] of proofs) {
    const translation = catchUntranslatable(() => translationOf(spec, cfg, [], lemmas));
    if (!(translation instanceof Untranslatable))
      results.push(await proofResult(translation, check));
  }
  return results;
}

describe.skipIf(!hasJava)('generated specs', () => {
  it.each(seeds(15))(
    'are proved only if they are safe, with BISIM_SEED=%i',
    async (seed) => {
      const texts = await generate(seed, isLong ? 250 : 20, generateSpec);
      await writeModule('Tools', sharedModules.Tools);
      const body = [header, tla`ASSUME N >= 2 /\ Leader \in Nodes`, 'VARIABLES x, y', ...texts];
      const spec = await parse(await writeModule('Specs', body.join('\n')));
      const tally = new Tally();
      for (const [i, text] of texts.entries()) {
        const cfgText = `INIT Init${i} NEXT Next${i} INVARIANT Inv${i} PROPERTY Steps${i} ${constants}`;
        const classification = await classify(spec, cfgText);
        tally.add(classification);
        if (classification === 'trivial') continue;
        for (const result of await resultsWithLemmas(spec, cfgText, i)) {
          if (classification !== 'safe')
            expect.soft(result, `${classification}, with lemmas:\n${text}\n`).not.toBe('proved');
          if (result === 'proved') tally.add(`${classification} with lemmas proved`);
        }
        for (const [scope, symbolicConstants] of Object.entries(scopes)) {
          const translation = catchUntranslatable(() =>
            translationOf(spec, cfgText, symbolicConstants),
          );
          const result =
            translation instanceof Untranslatable
              ? 'refused'
              : await proofResult(translation, check);
          if (classification !== 'safe')
            expect.soft(result, `${classification}, ${scope}:\n${text}\n`).not.toBe('proved');
          if (['proved', 'refused', 'unknown'].includes(result))
            tally.add(`${classification} ${scope} ${result}`);
        }
      }
      if (isLong) console.log(JSON.stringify(tally.counts));
      expect(tally.countOf('violated')).toBeGreaterThan(texts.length / 10);
      expect(tally.countOf('safe fixed proved')).toBeGreaterThan(tally.countOf('safe') * 0.6);
      expect(tally.countOf('safe with lemmas proved')).toBeGreaterThan(tally.countOf('safe') * 0.6);
      expect(tally.countOf('safe open proved')).toBeGreaterThan(tally.countOf('safe') * 0.4);
    },
    900_000,
  );
});
