/**
 * Availability alarms in a simulated region: which alarms fire, how soon, and that there are no
 * false alarms.
 */
import { execa } from 'execa';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { silentMs } from '../../../src/services/availability/alarms.ts';
import { together } from '../../../src/services/availability/counts.ts';
import { windowMs } from '../../../src/services/availability/series.ts';
import { inCalmRegion } from '../calmRegion.ts';
import type { Calm } from '../calmRegion.ts';
import { storageNodes } from '../simulatedRegion.ts';
import { usualTrouble, watched } from '../usualTrouble.ts';
import type { Outcome } from '../usualTrouble.ts';
import { customer } from '../watchedRegion.ts';
import type { WatchedRegion } from '../watchedRegion.ts';

const isLong = process.env['BISIM_LONG'] === '1';

const named = ({ raised }: WatchedRegion): readonly string[] =>
  raised.map(({ rule, subject, kind = '' }) => `${rule} ${subject} ${kind}`.trim()).sort();

/** Returns the seconds until the rule's first alarm, which must fire within one window. */
async function secondsUntil(rule: string, watch: WatchedRegion, calm: Calm): Promise<number> {
  const beganMs = watch.nowMs;
  const found = () => watch.raised.find((alarm) => alarm.rule === rule && alarm.sinceMs >= beganMs);
  while (found() === undefined && watch.nowMs - beganMs < windowMs) await calm.seconds(1);
  const tookMs = (found()?.sinceMs ?? Infinity) - beganMs;
  expect(tookMs, rule).toBeLessThanOrEqual(windowMs);
  if (isLong) console.info(`${rule}: raised after ${Math.ceil(tookMs / 1_000)} s`);
  return tookMs / 1_000;
}

describe('an alarm', () => {
  it('is raised within one window for an error that no endpoint sees', async () => {
    await inCalmRegion(async (calm) => {
      const watch = await watched(calm);
      // A full window of successful requests masks errors for the longest time.
      await calm.seconds(isLong ? windowMs / 1_000 : 10);
      watch.loses = (from) => ['z2', customer].includes(from) && watch.random.chance(0.2);
      await Promise.all(['canary', 'clients'].map((rule) => secondsUntil(rule, watch, calm)));
      for (const name of named(watch)) expect(name).toMatch(/^(canary z2|clients (orders|small)) /);
      const served = together(watch.availability.status().service.served!.lately);
      expect(served.failed).toBe(0);
      expect(served.requests).toBeGreaterThan(100);
    });
  });

  it('is raised for a silent canary, and by every rule for a region that is down', async () => {
    await inCalmRegion(async (calm) => {
      const watch = await watched(calm);
      await calm.seconds(10);
      watch.canaries.get('z3')!.end(true);
      expect(await secondsUntil('silent', watch, calm)).toBeLessThan(silentMs / 1_000 + 10);
      expect(named(watch)).toEqual(['silent z3']);
      for (const node of storageNodes) calm.region.powerOff(node);
      const rules = ['service', 'table', 'canary', 'clients'];
      await Promise.all(rules.map((rule) => secondsUntil(rule, watch, calm)));
    });
  });

  it('is not raised by failovers, throttling or client errors', async () => {
    expectQuiet(await usualTrouble({ seed: 1, minutes: 2, restSeconds: () => 30 }));
  });

  it.runIf(isLong)('is not raised in a whole day of failovers, throttling and client errors', { timeout: 7_200_000 }, async () => {
    const day = join(import.meta.dirname, '../../../dist/test/simulation/usualDay.js');
    let seconds = 0;
    for await (const line of execa(process.execPath, [day])) {
      console.info(line);
      const hour = JSON.parse(line) as Outcome;
      expectQuiet(hour);
      seconds += hour.seconds;
    }
    expect(seconds).toBeGreaterThanOrEqual(24 * 3_600);
  });
});

/** Checks that no alarm fired, although there was enough traffic to evaluate the rules. */
function expectQuiet({ raised, answers, fewestCounted }: Outcome): void {
  expect(raised).toEqual([]);
  const own = ['Validation', 'ResourceNotFound', 'ConditionalCheckFailed'];
  for (const name of ['ok', 'ProvisionedThroughputExceeded', ...own])
    expect(answers[name], name).toBeGreaterThan(5);
  expect(fewestCounted).toBeGreaterThan(100);
}
