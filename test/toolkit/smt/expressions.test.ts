// Differential test: where the translation says that an expression is defined, it has the engine's value.
import { describe, expect, it } from 'vitest';
import type { Program } from '../../../conformance/engine/program.ts';
import { fromTla } from '../../../conformance/engine/fromTla.ts';
import { textOf, toTla } from '../../../conformance/engine/tlaValues.ts';
import type { Value } from '../../../conformance/engine/value/value.ts';
import { and, not } from '../../../conformance/smt/logic/connectives.ts';
import { Untranslatable } from '../../../conformance/smt/translation.ts';
import { modelValue, type TlaValue } from '../../../conformance/value/value.ts';
import { shared, type Writer } from '../engine/anyModule.ts';
import { writtenSpecs } from '../spec/writtenSpecs.ts';
import { hasJava } from '../tlcPresent.ts';
import { constants, generate, grammar, header, scopes, variableTypes } from './grammar.ts';
import {
  isLong,
  orRefusal,
  parse,
  programOf,
  seeds,
  solverForTests,
  Tally,
  unlessUndefined,
} from './harness.ts';
import { allDefined, scriptOf, SymbolicSpec } from './symbolicSpec.ts';

const { specIn } = writtenSpecs();
const check = await solverForTests(50_000);

const variables = variableTypes.map(([type, set, sample = set], i) => ({
  name: `var${i}_`,
  type,
  set,
  sample,
}));
const names = variables.map(({ name }) => name);
const cfgText = `INIT Init NEXT Next ${constants}`;
const constantValues = { N: 2, Nodes: new Set(['m1', 'm2'].map((name) => modelValue(name))) };

/** Every form is the root of an expression. */
const roots = Object.entries(grammar.forms).flatMap(([family, forms]) =>
  forms.map((form) => ({ family, form })),
);

function writeExpression(w: Writer, index: number): string {
  const { family, form } = roots[index % roots.length]!;
  const types = [...variables.map(({ type }) => type), 'set str'];
  const type = w.pick(types.filter((each) => family === 'any' || each.startsWith(family)));
  const forms = variables.map((each) => [each.type, each.name] as const);
  return w.filled(form, { forms, depth: Math.floor(index / roots.length) % 3 }, type);
}

/** A step replaces the number in `out` by the value of that expression, or -1 by the samples. */
const moduleOf = (expressions: readonly string[]): string => String.raw`${header}
VARIABLES out, ${names.join(', ')}
${variables.map(({ name, set }) => `${name}Type == ${name} \\in ${set}`).join('\n')}
TypeOK == out \in Int ${names.map((name) => `/\\ ${name}Type`).join(' ')}
${expressions.map((text, i) => `E${i} == ${text}`).join('\n')}
Init == TypeOK
Next == /\ UNCHANGED <<${names.join(', ')}>>
        /\ out' = CASE ${expressions.map((_, i) => `out = ${i} -> E${i} []`).join(' ')}
                    OTHER -> <<${variables.map(({ sample }) => sample).join(', ')}>>`;

function byEngine(program: Program, index: number, state: readonly Value[]): TlaValue | undefined {
  let value: TlaValue | undefined;
  unlessUndefined(() =>
    program.step([index, ...state], () => void (value = toTla(program.next[0]!))),
  );
  return value;
}

/** The engine stops a quantifier at its first witness, and builds functions and subsets on demand. */
const lazyForms = /\\[AE] |[[{]v\d+ \\in/;

interface Case {
  readonly text: string;
  readonly index: number;
  readonly state: readonly (readonly [string, TlaValue])[];
  readonly expected: TlaValue | undefined;
}

async function compare(
  spec: SymbolicSpec,
  { text, index, state, expected }: Case,
): Promise<string> {
  const e = spec.evaluator;
  const translated = orRefusal(() => {
    const { result, conditions } = e.definedness.collect(() =>
      e.value(spec.definition(`E${index}`)),
    );
    return {
      defined: allDefined(conditions),
      agrees: expected === undefined ? undefined : spec.equals(result, expected),
    };
  });
  if (translated instanceof Untranslatable) return 'refused';
  const { defined, agrees } = translated;
  const pinned = and(
    spec.allEqual(spec.constants.values, constantValues),
    ...state.map(([name, value]) =>
      and(spec.holds(`${name}Type`), spec.equals(spec.state.get(name)!, value)),
    ),
  );
  if (agrees === undefined) {
    const answer = await check(scriptOf(pinned, not(defined)));
    return { sat: 'undefined', unsat: 'WRONG: provably defined', unknown: 'unknown' }[answer];
  }
  const differs = await check(scriptOf(pinned, defined, not(agrees)));
  if (differs !== 'unsat') return differs === 'sat' ? 'WRONG: another value' : differs;
  const possible = await check(scriptOf(pinned, defined, agrees));
  if (possible !== 'unsat') return possible === 'sat' ? 'equal' : possible;
  if (!lazyForms.test(text)) return 'WRONG: not defined';
  return (await check(scriptOf(pinned, not(defined)))) === 'unsat' ? 'WRONG: no model' : 'stricter';
}

describe.skipIf(!hasJava)('generated expressions', () => {
  it.each(seeds(10))(
    'have the engine’s values, with BISIM_SEED=%i',
    async (seed) => {
      const expressions = generate(seed, roots.length * (isLong ? 3 : 1), writeExpression);
      await specIn('Tools', shared.Tools);
      const parsed = await parse(await specIn('Expressions', moduleOf(expressions)));
      const program = await programOf(parsed, cfgText);
      const samples = byEngine(
        program,
        -1,
        names.map(() => 0),
      ) as Set<TlaValue>[];
      const states = generate(seed, 2 * expressions.length, (w) =>
        samples.map((set) => w.pick([...set])),
      );
      for (const [scope, open] of Object.entries(scopes)) {
        const tally = new Tally();
        for (const [index, text] of expressions.entries()) {
          const values = states.pop()!;
          const expected = byEngine(
            program,
            index,
            values.map((each) => fromTla(each)),
          );
          const state = names
            .map((name, i) => [name, values[i]!] as const)
            .filter(([name]) => text.includes(name));
          const outcome = await compare(new SymbolicSpec(parsed.syntax, cfgText, open), {
            text,
            index,
            state,
            expected,
          });
          const shown = state.map(([name, value]) => `${name} = ${textOf(fromTla(value))}`);
          expect.soft(outcome, `${scope}: ${text} with ${shown.join(', ')}`).not.toMatch(/^WRONG/);
          tally.add(outcome);
        }
        if (isLong) console.log(scope, JSON.stringify(tally.counts));
        expect(tally.of('equal')).toBeGreaterThan(expressions.length / 2);
        expect(tally.of('undefined')).toBeGreaterThan(0);
        expect(tally.of('stricter')).toBeLessThan(expressions.length / 10);
      }
    },
    900_000,
  );
});
