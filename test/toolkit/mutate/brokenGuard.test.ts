/**
 * Tests the diagnosis of a step on which code and model differ: it names the guard or effect of the
 * action that the step violates.
 */
import { describe, expect, it } from 'vitest';
import { breachText, findViolatedConjunct } from '../../../conformance/mutate/brokenGuard.ts';
import { createSpecFolder } from '../spec/specFolder.ts';
import { hasJava } from '../tlcPresent.ts';

const { writeModule } = createSpecFolder();

// `Take` updates the history variable `had` before it checks its guard. If the code's state omits
// (hides) `had`, a naive diagnosis would blame that update as the first false conjunct.
const lock = String.raw`VARIABLES holder, had, turn
Init == holder = "none" /\ had = {} /\ turn = "a"
Take(c) ==
  /\ holder' \in {"a", "b"} /\ had' = had \cup {holder'}
  /\ holder = "none"
  /\ holder' = c
  /\ UNCHANGED turn
Next == \E c \in {"a", "b"} : Take(c)`;

const freeState = { holder: '"none"', had: '{}', turn: '"a"' };
const lockedState = { ...freeState, holder: '"a"' };
const guard = 'a guard of Take is false (Lock.tla:6:6)';
const refusal = 'it breaks no guard, but refuses what Take allows (Lock.tla:4:1)';
const effect = (line: number): string => `an effect of Take is false (Lock.tla:${line}:6)`;

describe.skipIf(!hasJava)('the diagnosis of a mutant', () => {
  it.each([
    ['a guard', 'forbidden', lockedState, { ...lockedState, holder: '"b"', had: '{"b"}' }, guard],
    ['an effect', 'forbidden', freeState, { ...lockedState, had: '{"a"}' }, effect(7)],
    [
      'a guard that follows an effect on a hidden variable',
      'forbidden',
      lockedState,
      { holder: '"b"', turn: '"a"' },
      guard,
    ],
    [
      'an effect that follows an effect on a hidden variable',
      'forbidden',
      freeState,
      { holder: '"a"', turn: '"a"' },
      effect(7),
    ],
    ['an UNCHANGED clause', 'forbidden', freeState, { holder: '"b"', turn: '"b"' }, effect(8)],
    [
      'an effect of the wrong type',
      'forbidden',
      freeState,
      { holder: '"b"', turn: '1' },
      effect(8),
    ],
    ['a refusal, if the code lacks a step', 'missing', freeState, {}, refusal],
    ['a refusal, if the code throws on an enabled step', 'threw', freeState, {}, refusal],
    ['the guard, if the code throws on a disabled step', 'threw', lockedState, {}, guard],
    ['absent, if the view is wrong', 'view', freeState, {}, undefined],
  ] as const)('is %s', async (_, kind, state, after, text) => {
    const source = { module: await writeModule('Lock', lock), cfgText: 'INIT Init\nNEXT Next\n' };
    const args = [{ name: 'c', value: '"b"' }];
    const violatedConjunct = await findViolatedConjunct(
      { kind, action: 'Take', args, state, after },
      source,
    );
    expect(violatedConjunct && breachText(violatedConjunct)).toBe(text);
  });
});
