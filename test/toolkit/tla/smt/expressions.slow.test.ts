// A differential test of the translation from TLA+ to SMT, on random expressions. If the
// translation considers an expression defined, its value must equal the one that Bisim's own
// evaluator (the engine) computes.
import { describe, expect, it } from 'vitest';
import type { Program } from '../../../../conformance/tla/engine/program.ts';
import { fromTla } from '../../../../conformance/tla/engine/fromTla.ts';
import { textOf, toTla } from '../../../../conformance/tla/engine/tlaValues.ts';
import type { Value } from '../../../../conformance/tla/engine/value/value.ts';
import { and, anyOf, not } from '../../../../conformance/tla/smt/logic/operators.ts';
import { FALSE, type Expr } from '../../../../conformance/tla/smt/logic/expr.ts';
import { Untranslatable } from '../../../../conformance/tla/smt/translation.ts';
import { modelValue, type TlaValue } from '../../../../conformance/tla/value/value.ts';
import { sharedModules, type ExpressionGenerator } from '../engine/anyModule.ts';
import { createSpecFolder } from '../spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';
import { constants, generate, grammar, header, scopes, variableTypes } from './grammar.ts';
import {
  catchUntranslatable,
  parse,
  programOf,
  seeds,
  solverForTests,
  Tally,
  tryEvaluate,
} from './harness.ts';
import { allDefined, scriptOf, SymbolicSpec } from './symbolicSpec.ts';
import { isLong } from '../../../tier.ts';

const { writeModule } = createSpecFolder();
const checkWithSolver = await solverForTests(50_000);

const variables = variableTypes.map(([type, set, sample = set], i) => ({
  name: `var${i}_`,
  type,
  set,
  sample,
}));
const names = variables.map(({ name }) => name);
const cfgText = `INIT Init NEXT Next ${constants}`;
const constantValues = { N: 2, Nodes: new Set(['m1', 'm2'].map((name) => modelValue(name))) };

/**
 * Every form (expression template) of the grammar is used as the root of some expression. A family
 * is the kind of type that a form produces, such as `int` or `set`.
 */
const rootForms = Object.entries(grammar.forms).flatMap(([family, forms]) =>
  forms.map((form) => ({ family, form })),
);

function generateExpression(writer: ExpressionGenerator, index: number): string {
  const { family, form } = rootForms[index % rootForms.length]!;
  const types = [...variables.map(({ type }) => type), 'set str'];
  const type = writer.pick(types.filter((each) => family === 'any' || each.startsWith(family)));
  const forms = variables.map((each) => [each.type, each.name] as const);
  const candidates = Array.from({ length: 8 }, () =>
    writer.fillTemplate(form, { forms, depth: Math.floor(index / rootForms.length) % 3 }, type),
  );
  // Prefer the candidate with the most variables, because literal operands would only test constant
  // folding.
  const variableScore = (text: string): number =>
    text.split('var').length + names.filter((name) => text.includes(name)).length;
  return candidates.reduce((best, each) =>
    variableScore(each) > variableScore(best) ? each : best,
  );
}

/**
 * Returns a module whose step replaces the index in `out` with the value of that expression. For
 * -1, it yields the sample sets of the variables.
 */
const moduleOf = (expressions: readonly string[]): string => String.raw`${header}
VARIABLES out, ${names.join(', ')}
${variables.map(({ name, set }) => `${name}Type == ${name} \\in ${set}`).join('\n')}
TypeOK == out \in Int ${names.map((name) => `/\\ ${name}Type`).join(' ')}
${expressions.map((text, i) => `E${i} == ${text}`).join('\n')}
Init == TypeOK
Next == /\ UNCHANGED <<${names.join(', ')}>>
        /\ out' = CASE ${expressions.map((_, i) => `out = ${i} -> E${i} []`).join(' ')}
                    OTHER -> <<${variables.map(({ sample }) => sample).join(', ')}>>`;

function evaluateWithEngine(
  program: Program,
  index: number,
  state: readonly Value[],
): TlaValue | undefined {
  let value: TlaValue | undefined;
  tryEvaluate(() => program.step([index, ...state], () => void (value = toTla(program.next[0]!))));
  return value;
}

/**
 * Matches expressions that the engine may evaluate only in part: it stops a quantifier at its first
 * witness, and builds functions and subsets on demand. The translation may be stricter on these.
 */
const lazyForms = /\\[AE] |[[{]v\d+ \\in/;

interface Sample {
  readonly state: readonly (readonly [string, TlaValue])[];
  readonly expected: TlaValue | undefined;
}

const samplesPerExpression = 6;

/**
 * Compares the translation of an expression with the engine's value in each sample. One query looks
 * for a wrong value in all samples, and further queries check that the first sample is satisfiable.
 * Returns one of:
 * - `equal`: the values agree.
 * - `undefined`: both sides agree that there is no value.
 * - `stricter`: only the translation finds no value.
 * - `refused`: the expression cannot be translated.
 * - `unknown`: the solver gave up.
 * - A text that starts with WRONG.
 */
async function compare(
  spec: SymbolicSpec,
  name: string,
  samples: readonly Sample[],
): Promise<string> {
  const evaluator = spec.evaluator;
  const translated = catchUntranslatable(() => {
    const { result, conditions } = evaluator.definedness.collect(() =>
      evaluator.value(spec.definition(name)),
    );
    const agreementFormulas = samples.map(({ expected }) =>
      expected === undefined ? FALSE : spec.equals(result, expected),
    );
    return { defined: allDefined(conditions), agrees: agreementFormulas };
  });
  if (translated instanceof Untranslatable) return 'refused';
  const { defined, agrees: agreementFormulas } = translated;
  const types = samples[0]!.state.map(([variable]) => spec.holds(`${variable}Type`));
  const solve = (...formulas: Expr[]) =>
    checkWithSolver(
      scriptOf(spec.allEqual(spec.constants.values, constantValues), ...types, ...formulas),
    );
  const sampleConstraints = samples.map(({ state }) =>
    and(...state.map(([variable, value]) => spec.equals(spec.state.get(variable)!, value))),
  );
  const wrongValueAnswer = await solve(
    defined,
    anyOf(
      sampleConstraints.map((sampleConstraint, i) =>
        and(sampleConstraint, not(agreementFormulas[i]!)),
      ),
    ),
  );
  if (wrongValueAnswer !== 'unsat')
    return wrongValueAnswer === 'sat' ? 'WRONG: another value' : wrongValueAnswer;
  const hasValue = samples[0]!.expected !== undefined;
  const satisfiableAnswer = hasValue
    ? await solve(sampleConstraints[0]!, defined, agreementFormulas[0]!)
    : 'unsat';
  if (satisfiableAnswer !== 'unsat')
    return satisfiableAnswer === 'sat' ? 'equal' : satisfiableAnswer;
  if ((await solve(sampleConstraints[0]!, not(defined))) === 'unsat') return 'WRONG: no model';
  return hasValue ? 'stricter' : 'undefined';
}

const stateText = ({ state }: Sample): string =>
  state.map(([name, value]) => `${name} = ${textOf(fromTla(value))}`).join(', ');

describe.skipIf(!hasJava)('generated expressions', { timeout: 900_000 }, () => {
  it.each(seeds(10))('have the engine’s values, with BISIM_SEED=%i', async (seed) => {
    const expressions = await generate(
      seed,
      rootForms.length * (isLong ? 3 : 1),
      generateExpression,
    );
    await writeModule('Tools', sharedModules.Tools);
    const parsed = await parse(await writeModule('Expressions', moduleOf(expressions)));
    const program = await programOf(parsed, cfgText);
    const sets = evaluateWithEngine(
      program,
      -1,
      names.map(() => 0),
    ) as Set<TlaValue>[];
    const states = await generate(seed, 2 * samplesPerExpression * expressions.length, (writer) =>
      sets.map((set) => writer.pick([...set])),
    );
    for (const [scope, symbolicConstants] of Object.entries(scopes)) {
      const tally = new Tally();
      for (const [index, text] of expressions.entries()) {
        const samples = states.splice(0, samplesPerExpression).map((values) => ({
          expected: evaluateWithEngine(
            program,
            index,
            values.map((each) => fromTla(each)),
          ),
          state: names
            .map((name, i) => [name, values[i]!] as const)
            .filter(([name]) => text.includes(name)),
        }));
        const spec = new SymbolicSpec(parsed.syntax, cfgText, symbolicConstants);
        const outcome = await compare(spec, `E${index}`, samples);
        const context = `${scope}: ${text} with ${samples.map(stateText).join(' or ')}`;
        expect
          .soft(outcome, context)
          .not.toMatch(lazyForms.test(text) ? /WRONG/ : /WRONG|stricter/);
        tally.add(outcome);
      }
      if (isLong) console.log(scope, JSON.stringify(tally.counts));
      expect(tally.countOf('equal')).toBeGreaterThan(expressions.length / 2);
      expect(tally.countOf('undefined')).toBeGreaterThan(0);
      expect(tally.countOf('stricter')).toBeLessThan(expressions.length / 10);
    }
  });
});
