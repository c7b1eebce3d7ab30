/**
 * Availability alarms in a simulated region: which alarms fire, how soon, and that there are no
 * false alarms.
 *
 * The alarm rules evaluate a sliding window of requests. A canary is a process in each zone that
 * sends test requests, and the rule `silent` fires when a canary stops reporting.
 */
import { describe, expect, it } from 'vitest';
import { canarySilenceMaxMs } from '../../../src/services/availability/alarms.ts';
import { sumKinds } from '../../../src/services/availability/counts.ts';
import { windowMs } from '../../../src/services/availability/series.ts';
import { withRegionFixture } from '../../simulation/calmRegion.ts';
import type { RegionFixture } from '../../simulation/calmRegion.ts';
import { storageNodes } from '../../simulation/simulatedRegion.ts';
import { runRoutineFaults, startMonitoring } from '../../simulation/routineFaults.ts';
import type { Outcome } from '../../simulation/routineFaults.ts';
import { customer } from '../../simulation/monitoredRegion.ts';
import type { MonitoredRegion } from '../../simulation/monitoredRegion.ts';
import { isLong } from '../../tier.ts';

const alarmNames = ({ raised }: MonitoredRegion): readonly string[] =>
  raised.map(({ rule, subject, kind = '' }) => `${rule} ${subject} ${kind}`.trim()).sort();

/** Returns the seconds until the rule's first alarm, which must fire within one window. */
async function secondsUntilAlarm(
  rule: string,
  monitoring: MonitoredRegion,
  fixture: RegionFixture,
): Promise<number> {
  const startMs = monitoring.nowMs;
  const findAlarm = () =>
    monitoring.raised.find((alarm) => alarm.rule === rule && alarm.sinceMs >= startMs);
  while (findAlarm() === undefined && monitoring.nowMs - startMs < windowMs)
    await fixture.seconds(1);
  const elapsedMs = (findAlarm()?.sinceMs ?? Infinity) - startMs;
  expect(elapsedMs, rule).toBeLessThanOrEqual(windowMs);
  if (isLong) console.info(`${rule}: raised after ${Math.ceil(elapsedMs / 1_000)} s`);
  return elapsedMs / 1_000;
}

describe('an alarm', () => {
  it('is raised within one window for an error that no endpoint sees', async () => {
    await withRegionFixture(async (fixture) => {
      const monitoring = await startMonitoring(fixture);
      // A full window of successful requests masks errors for the longest time.
      await fixture.seconds(isLong ? windowMs / 1_000 : 10);
      monitoring.dropsResponseTo = (from) =>
        ['z2', customer].includes(from) && monitoring.random.chance(0.2);
      await Promise.all(
        ['canary', 'clients'].map((rule) => secondsUntilAlarm(rule, monitoring, fixture)),
      );
      for (const name of alarmNames(monitoring))
        expect(name).toMatch(/^(canary z2|clients (orders|small)) /);
      const recentCounts = sumKinds(monitoring.availability.status().service.served!.lately);
      expect(recentCounts.failed).toBe(0);
      expect(recentCounts.requests).toBeGreaterThan(100);
    });
  });

  it(
    'is raised for a silent canary, and by every rule for a region that is down',
    { tags: 'full' },
    async () => {
      await withRegionFixture(async (fixture) => {
        const monitoring = await startMonitoring(fixture);
        await fixture.seconds(10);
        monitoring.canaries.get('z3')!.exit(true);
        expect(await secondsUntilAlarm('silent', monitoring, fixture)).toBeLessThan(
          canarySilenceMaxMs / 1_000 + 10,
        );
        expect(alarmNames(monitoring)).toEqual(['silent z3']);
        for (const node of storageNodes) fixture.region.powerOff(node);
        const rules = ['service', 'table', 'canary', 'clients'];
        await Promise.all(rules.map((rule) => secondsUntilAlarm(rule, monitoring, fixture)));
      });
    },
  );

  // A simulation keeps its disks in memory, so a whole day is 24 of them.
  it.each(Array.from({ length: isLong ? 24 : 1 }, (_, i) => i + 1))(
    'is not raised by failovers, throttling or client errors, with seed %i',
    { tags: 'full', timeout: isLong ? 1_800_000 : 180_000 },
    async (seed) => {
      const outcome = await runRoutineFaults({
        seed,
        minutes: isLong ? 60 : 2,
        restSeconds: (random) => (isLong ? 300 + random.below(600) : 30),
      });
      expectNoAlarms(outcome);
    },
  );
});

/** Checks that no alarm fired, although there was enough traffic to evaluate the rules. */
function expectNoAlarms({
  raised,
  answers: responseCounts,
  fewestCounted: lowestRequestCount,
}: Outcome): void {
  expect(raised).toEqual([]);
  const clientErrors = ['Validation', 'ResourceNotFound', 'ConditionalCheckFailed'];
  for (const name of ['ok', 'ProvisionedThroughputExceeded', ...clientErrors])
    expect(responseCounts[name], name).toBeGreaterThan(5);
  expect(lowestRequestCount).toBeGreaterThan(100);
}
