/** A step in which code and model differ is told by what it breaks of its own action. */
import { describe, expect, it } from 'vitest';
import { breachText, brokenGuard } from '../../../conformance/mutate/brokenGuard.ts';
import { writtenSpecs } from '../spec/writtenSpecs.ts';
import { hasJava } from '../tlcPresent.ts';

const { specIn } = writtenSpecs();

// The history stands before the rest, so that it is the first to be false wherever it is not known.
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

describe.skipIf(!hasJava)('what a mutant breaks', () => {
  it.each([
    ['a guard', 'forbidden', held, { ...held, holder: '"b"', had: '{"b"}' }, guard],
    ['an effect', 'forbidden', free, { ...held, had: '{"a"}' }, effect(7)],
    ['a guard behind a hidden effect', 'forbidden', held, { holder: '"b"', turn: '"a"' }, guard],
    [
      'an effect that a hidden one follows',
      'forbidden',
      free,
      { holder: '"a"', turn: '"a"' },
      effect(7),
    ],
    ['what is to stay unchanged', 'forbidden', free, { holder: '"b"', turn: '"b"' }, effect(8)],
    ['an effect of the wrong type', 'forbidden', free, { holder: '"b"', turn: '1' }, effect(8)],
    ['no guard, where it lacks a step', 'missing', free, {}, refusal],
    ['no guard, where it throws for a step', 'threw', free, {}, refusal],
    ['the guard behind which it throws', 'threw', held, {}, guard],
    ['not told, where its view is wrong', 'view', free, {}, undefined],
  ] as const)('is %s', async (_, kind, state, after, text) => {
    const source = { module: await specIn('Lock', lock), cfgText: 'INIT Init\nNEXT Next\n' };
    const args = [{ name: 'c', value: '"b"' }];
    const breach = await brokenGuard({ kind, action: 'Take', args, state, after }, source);
    expect(breach && breachText(breach)).toBe(text);
  });
});
