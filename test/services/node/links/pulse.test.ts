/**
 * A link that delivers nothing is closed. The timeout grows for a peer that never answers
 * heartbeats.
 */
import { expect, it } from 'vitest';
import { Pulse } from '../../../../src/services/node/links/pulse.ts';

/** Returns the number of unanswered heartbeats after which a new link is closed. */
function beatsOf(pulse: Pulse): number {
  pulse.begin();
  for (let beat = 1; ; beat += 1) if (!pulse.next()) return beat;
}

it('closes a link that never answered, and waits longer for the next one', () => {
  const pulse = new Pulse();
  const silent = [1, 2, 3, 4, 5, 6].map(() => beatsOf(pulse));
  expect(silent).toEqual([5, 9, 17, 33, 61, 61]);
  pulse.heard();
  expect(beatsOf(pulse)).toBe(5);
});

it('considers a peer silent if it has answered on this link and then misses a second of heartbeats', () => {
  const pulse = new Pulse();
  const silences = (): boolean[] => [1, 2, 3].map(() => pulse.next() && pulse.hasFallenSilent);
  expect(silences()).toEqual([false, false, false]);
  pulse.heard();
  expect(silences()).toEqual([false, false, true]);
  pulse.heard();
  expect(pulse.hasFallenSilent).toBe(false);
});
