/**
 * When a model value (an uninterpreted constant from the cfg, here `m`) is compared with a value of
 * another kind, the engine must give TLC's answer or none. `A1`, `A2` and `B1` are typed model values.
 */
import { beforeAll, describe, expect, it } from 'vitest';
import { loadProgram } from '../../../../conformance/tla/engine/loadProgram.ts';
import type { Program } from '../../../../conformance/tla/engine/program.ts';
import { shouldFallBackToTlc } from '../../../../conformance/tla/engine/errors.ts';
import { createSpecFolder } from '../spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';
import { constants, typedCases } from './typedModelValues.ts';

const { writeModule } = createSpecFolder();

/** The result of each expression in TLC 2.18. 'stops' means that TLC fails with an error. */
const cases: readonly (readonly [string, boolean | 'stops'])[] = [
  ['m = 1', false],
  ['m \\in 1..2000000', false],
  ['m \\in (SUBSET {1}) \\cup {m}', true],
  ['[(3 :> 1) EXCEPT ![m] = 2][3] = 1', true],
  ['m \\in SUBSET {1}', 'stops'],
  ['<<m>> \\in [{1} -> SUBSET {1}]', 'stops'],
  ['Cardinality({m, 1, "s"}) = 3', 'stops'],
  ['[<<1>> EXCEPT ![m] = 2] = <<1>>', 'stops'],
  ['[[f |-> 1] EXCEPT ![m] = 2].f = 1', 'stops'],
  ['(m :> 1) = <<1>>', 'stops'],
  ['[f |-> 1] = (m :> 1)', 'stops'],
  ...typedCases,
];

const body = `EXTENDS Naturals, FiniteSets, TLC
CONSTANTS m, A1, A2, B1, Short, Long
VARIABLE x
Init == x = 0
Next == UNCHANGED x
${cases.map(([expression], i) => `Case${i} == ${expression}`).join('\n')}`;

describe.skipIf(!hasJava)('the engine', () => {
  let module: string;
  let program: Program;

  beforeAll(async () => {
    module = await writeModule('Kinds', body);
    const names = cases.map((_, i) => `Case${i}`).join(' ');
    const cfgText = `INIT Init\nNEXT Next\n${constants}\nINVARIANTS ${names}\n`;
    program = await loadProgram({ module, cfgText });
  });

  function evaluateCase(index: number): boolean | 'stops' {
    try {
      return program.invariants[index]!.holds();
    } catch (error) {
      if (shouldFallBackToTlc(error)) return 'stops';
      throw error;
    }
  }

  it('gives the same answers as TLC, and none where TLC fails', () => {
    expect(cases.map(([expression], i) => [expression, evaluateCase(i)])).toEqual(cases);
  });

  it('names the types of model values that cannot be compared', () => {
    const { holds } = program.invariants[cases.findIndex(([text]) => text === 'A1 = B1')]!;
    expect(holds).toThrow(
      'the model value a_1 (of type a) compared with the model value b_1 (of type b)',
    );
  });
});
