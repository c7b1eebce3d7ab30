/** For how long a request is good, by the clock of a node that is only known by what it told. */
import { expect, it } from 'vitest';
import { NodeTime } from '../../../src/services/requests/nodeTime.ts';
import { realClock } from '../../../src/world/clock.ts';

const minuteMs = 60_000;

function timesOf(startMs: number) {
  const at = { nowMs: startMs };
  return { at, clock: { ...realClock, nowMs: () => at.nowMs } };
}

it('is never longer at the node than it is for the client, however long the answer took', () => {
  const { at, clock } = timesOf(500);
  // The node's clock is 1,000 ahead, and its answer takes 300.
  const time = new NodeTime(clock, '1200');
  expect(time.validity(0, 100)).toEqual({ bornMs: 1_200, untilMs: 1_300 });
  at.nowMs += 50;
  const quicker = new NodeTime(clock, '1540', time);
  expect(quicker.validity(0, 100)).toEqual({ bornMs: 1_540, untilMs: 1_640 });
  at.nowMs += 50;
  const slower = new NodeTime(clock, '1100', quicker);
  expect(slower.validity(0, 100)?.untilMs).toBeGreaterThan(1_600);
});

it('gets shorter as the clocks may drift apart, and the node is asked again', () => {
  const { at, clock } = timesOf(0);
  const time = new NodeTime(clock, '1000');
  expect(time.isGood).toBe(true);
  at.nowMs = minuteMs;
  expect(time.isGood).toBe(false);
  expect(time.validity(0, 100)?.untilMs).toBeLessThan(1_000 + minuteMs + 100);
});

it('is for ever where the node is of a version that tells no time', () => {
  const { clock } = timesOf(0);
  expect(new NodeTime(clock, null).validity(0, 100)).toBeUndefined();
});

it('is told in whole milliseconds, also by a client whose timeoutMs is 333.3: its writes failed', () => {
  const { clock } = timesOf(0);
  expect(new NodeTime(clock, '1000').validity(0.25, 333.3)).toEqual({
    bornMs: 999,
    untilMs: 1_333,
  });
});
