/**
 * Tests the diagnosis of a step on which mutated code and the model differ: it names the guard or
 * effect of the action that the step violates. A step is 'forbidden' if only the code can take it,
 * and 'missing' if only the model can. 'threw' and 'view' mean that the code threw an exception or
 * returned an invalid state.
 */
import { describe, expect, it } from 'vitest';
import {
  breachText,
  findViolatedConjunct,
} from '../../../../conformance/suites/mutate/brokenGuard.ts';
import { createSpecFolder } from '../../tla/spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';

const { writeModule } = createSpecFolder();

// `Take` updates the history variable `had` before it checks its guard. If the code's state omits
// (hides) `had`, a naive diagnosis would blame that update as the first false conjunct.
const lockModule = String.raw`VARIABLES holder, had, turn
Init == holder = "none" /\ had = {} /\ turn = "a"
Take(c) ==
  /\ holder' \in {"a", "b"} /\ had' = had \cup {holder'}
  /\ holder = "none"
  /\ holder' = c
  /\ UNCHANGED turn
Next == \E c \in {"a", "b"} : Take(c)`;

const freeState = { holder: '"none"', had: '{}', turn: '"a"' };
const lockedState = { ...freeState, holder: '"a"' };
const guardDiagnosis = 'a guard of Take is false (Lock.tla:6:6)';
const refusalDiagnosis = 'it breaks no guard, but refuses what Take allows (Lock.tla:4:1)';
const effectDiagnosis = (line: number): string => `an effect of Take is false (Lock.tla:${line}:6)`;

describe.skipIf(!hasJava)('the diagnosis of a mutant', () => {
  it.each([
    [
      'a guard',
      'forbidden',
      lockedState,
      { ...lockedState, holder: '"b"', had: '{"b"}' },
      guardDiagnosis,
    ],
    ['an effect', 'forbidden', freeState, { ...lockedState, had: '{"a"}' }, effectDiagnosis(7)],
    [
      'a guard that follows an effect on a hidden variable',
      'forbidden',
      lockedState,
      { holder: '"b"', turn: '"a"' },
      guardDiagnosis,
    ],
    [
      'an effect that follows an effect on a hidden variable',
      'forbidden',
      freeState,
      { holder: '"a"', turn: '"a"' },
      effectDiagnosis(7),
    ],
    [
      'an UNCHANGED clause',
      'forbidden',
      freeState,
      { holder: '"b"', turn: '"b"' },
      effectDiagnosis(8),
    ],
    [
      'an effect of the wrong type',
      'forbidden',
      freeState,
      { holder: '"b"', turn: '1' },
      effectDiagnosis(8),
    ],
    ['a refusal, if the code lacks a step', 'missing', freeState, {}, refusalDiagnosis],
    ['a refusal, if the code throws on an enabled step', 'threw', freeState, {}, refusalDiagnosis],
    ['the guard, if the code throws on a disabled step', 'threw', lockedState, {}, guardDiagnosis],
    ['absent, if the view is wrong', 'view', freeState, {}, undefined],
  ] as const)('is %s', async (_, kind, state, after, text) => {
    const source = {
      module: await writeModule('Lock', lockModule),
      cfgText: 'INIT Init\nNEXT Next\n',
    };
    const args = [{ name: 'c', value: '"b"' }];
    const violatedConjunct = await findViolatedConjunct(
      { kind, action: 'Take', args, state, after },
      source,
    );
    expect(violatedConjunct && breachText(violatedConjunct)).toBe(text);
  });
});
