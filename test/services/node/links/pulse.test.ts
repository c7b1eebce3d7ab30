/** Links on which nothing comes through are given up; those of nodes that cannot answer ever more rarely. */
import { expect, it } from 'vitest';
import { Pulse } from '../../../../src/services/node/links/pulse.ts';

/** Beats until a link is given up. */
function beatsOf(pulse: Pulse): number {
  pulse.begin();
  for (let beat = 1; ; beat += 1) if (!pulse.next()) return beat;
}

it('gives a link up on which nothing was ever answered, and has more patience with the next', () => {
  const pulse = new Pulse();
  const silent = [1, 2, 3, 4, 5, 6].map(() => beatsOf(pulse));
  expect(silent).toEqual([5, 9, 17, 33, 61, 61]);
  pulse.heard();
  expect(beatsOf(pulse)).toBe(5);
});

it('takes one for silent that has answered on this link, and then misses a second of beats', () => {
  const pulse = new Pulse();
  const silences = (): boolean[] => [1, 2, 3].map(() => pulse.next() && pulse.hasFallenSilent);
  expect(silences()).toEqual([false, false, false]);
  pulse.heard();
  expect(silences()).toEqual([false, false, true]);
  pulse.heard();
  expect(pulse.hasFallenSilent).toBe(false);
});
