/**
 * Tests of request deadlines, which the client expresses in the node's clock. It knows that clock
 * only from the times that the node has reported. `validity` takes the age of an operation and the
 * time that it has left, and returns two times in the node's clock: when the operation started, and
 * its deadline.
 */
import { expect, it } from 'vitest';
import { NodeTime } from '../../../../src/services/requests/nodeTime.ts';
import { realClock } from '../../../../src/platform/clock.ts';

const minuteMs = 60_000;

function createClock(startMs: number) {
  const local = { nowMs: startMs };
  return { local, clock: { ...realClock, nowMs: () => local.nowMs } };
}

it("the client never sets a deadline later than its own, however slow the node's response was", () => {
  const { local, clock } = createClock(500);
  // The node's clock is 1,000 ms ahead, and its response takes 300 ms.
  const time = new NodeTime(clock, '1200');
  expect(time.validity(0, 100)).toEqual({ firstAttemptMs: 1_200, untilMs: 1_300 });
  local.nowMs += 50;
  const afterQuickerResponse = new NodeTime(clock, '1540', time);
  expect(afterQuickerResponse.validity(0, 100)).toEqual({ firstAttemptMs: 1_540, untilMs: 1_640 });
  local.nowMs += 50;
  const afterSlowerResponse = new NodeTime(clock, '1100', afterQuickerResponse);
  expect(afterSlowerResponse.validity(0, 100).untilMs).toBeGreaterThan(1_600);
});

it('the client shortens deadlines to allow for clock drift, and expires its estimate after a minute', () => {
  const { local, clock } = createClock(0);
  const time = new NodeTime(clock, '1000');
  expect(time.isFresh).toBe(true);
  local.nowMs = minuteMs;
  expect(time.isFresh).toBe(false);
  expect(time.validity(0, 100).untilMs).toBeLessThan(1_000 + minuteMs + 100);
});

it('the client rounds deadlines to whole milliseconds if it has a fractional timeout', () => {
  const { clock } = createClock(0);
  expect(new NodeTime(clock, '1000').validity(0.25, 333.3)).toEqual({
    firstAttemptMs: 999,
    untilMs: 1_333,
  });
});
