/**
 * A link that delivers nothing is closed. The timeout grows for a peer that never answers
 * heartbeats.
 */
import { expect, it } from 'vitest';
import { Heartbeat } from '../../../../../src/services/node/links/linkHeartbeat.ts';

/** Returns the number of unanswered heartbeats after which a new link is closed. */
function beatsUntilClosed(heartbeat: Heartbeat): number {
  heartbeat.reset();
  for (let beat = 1; ; beat += 1) if (!heartbeat.tick()) return beat;
}

it('the heartbeat closes a link that never answered, and waits longer for the next link', () => {
  const heartbeat = new Heartbeat();
  const timeouts = [1, 2, 3, 4, 5, 6].map(() => beatsUntilClosed(heartbeat));
  expect(timeouts).toEqual([5, 9, 17, 33, 61, 61]);
  heartbeat.recordEcho();
  expect(beatsUntilClosed(heartbeat)).toBe(5);
});

it('the heartbeat considers a peer silent if it has answered on this link and then misses a second of heartbeats', () => {
  const heartbeat = new Heartbeat();
  const silenceAtNextThreeTicks = (): boolean[] =>
    [1, 2, 3].map(() => heartbeat.tick() && heartbeat.hasFallenSilent);
  expect(silenceAtNextThreeTicks()).toEqual([false, false, false]);
  heartbeat.recordEcho();
  expect(silenceAtNextThreeTicks()).toEqual([false, false, true]);
  heartbeat.recordEcho();
  expect(heartbeat.hasFallenSilent).toBe(false);
});
