/**
 * Tests that a step on which code and model differ is explained by the guard or effect of its
 * action that it violates.
 */
import { describe, expect, it } from 'vitest';
import { breachText, findViolatedConjunct } from '../../../conformance/mutate/brokenGuard.ts';
import { createSpecFolder } from '../spec/specFolder.ts';
import { hasJava } from '../tlcPresent.ts';

const { writeModule } = createSpecFolder();

// The update of the history variable `had` precedes the guard, so it would be the first false
// conjunct whenever `had` is hidden.
const lock = String.raw`VARIABLES holder, had, turn
Init == holder = "none" /\ had = {} /\ turn = "a"
Take(c) ==
  /\ holder' \in {"a", "b"} /\ had' = had \cup {holder'}
  /\ holder = "none"
  /\ holder' = c
  /\ UNCHANGED turn
Next == \E c \in {"a", "b"} : Take(c)`;

const free = { holder: '"none"', had: '{}', turn: '"a"' };
const held = { ...free, holder: '"a"' };
const guard = 'a guard of Take is false (Lock.tla:6:6)';
const refusal = 'it breaks no guard, but refuses what Take allows (Lock.tla:4:1)';
const effect = (line: number): string => `an effect of Take is false (Lock.tla:${line}:6)`;

describe.skipIf(!hasJava)('the diagnosis of a mutant', () => {
  it.each([
    ['a guard', 'forbidden', held, { ...held, holder: '"b"', had: '{"b"}' }, guard],
    ['an effect', 'forbidden', free, { ...held, had: '{"a"}' }, effect(7)],
    [
      'a guard that follows an effect on a hidden variable',
      'forbidden',
      held,
      { holder: '"b"', turn: '"a"' },
      guard,
    ],
    [
      'an effect that follows an effect on a hidden variable',
      'forbidden',
      free,
      { holder: '"a"', turn: '"a"' },
      effect(7),
    ],
    ['an UNCHANGED clause', 'forbidden', free, { holder: '"b"', turn: '"b"' }, effect(8)],
    ['an effect of the wrong type', 'forbidden', free, { holder: '"b"', turn: '1' }, effect(8)],
    ['a refusal, if the code lacks a step', 'missing', free, {}, refusal],
    ['a refusal, if the code throws on an enabled step', 'threw', free, {}, refusal],
    ['the guard, if the code throws on a disabled step', 'threw', held, {}, guard],
    ['absent, if the view is wrong', 'view', free, {}, undefined],
  ] as const)('is %s', async (_, kind, state, after, text) => {
    const source = { module: await writeModule('Lock', lock), cfgText: 'INIT Init\nNEXT Next\n' };
    const args = [{ name: 'c', value: '"b"' }];
    const breach = await findViolatedConjunct({ kind, action: 'Take', args, state, after }, source);
    expect(breach && breachText(breach)).toBe(text);
  });
});
