/**
 * Tests that periodic timers are coalesced, so that the process wakes up once for all that are due.
 */
import { expect, it } from 'vitest';
import { realClock } from '../../src/world/clock.ts';

it('runs timers that are due at about the same time in one batch, each at its own period', async () => {
  const turns: string[][] = [];
  let turn: string[] | undefined;
  const note = (name: string) => () => {
    if (turn === undefined) {
      turns.push((turn = []));
      queueMicrotask(() => (turn = undefined));
    }
    turn.push(name);
  };
  const often = realClock.every(50, note('often'));
  const rarely = realClock.every(150, note('rarely'));
  await expect.poll(() => turns.flat().filter((name) => name === 'rarely').length).toBe(3);
  await expect.poll(() => turns.some((names) => names.length === 1)).toBe(true);
  often.cancel();
  rarely.cancel();
  const before = turns.length;
  const both = turns.filter((names) => names.includes('rarely'));
  expect(both).toEqual(both.map(() => ['often', 'rarely']));
  await new Promise((done) => realClock.after(120, () => done(undefined)));
  expect(turns.length).toBe(before);
});
