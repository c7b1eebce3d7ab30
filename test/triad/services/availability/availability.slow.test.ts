/**
 * Tests how request counts become availability statistics and alarms, on a simulated clock.
 * Reporters in the endpoints send the counts to a monitor, which groups them in five-minute
 * windows. In its status, `served` holds the endpoints' counts, and `lately` those of the last five
 * minutes. A canary is a client in one zone that continually writes and reads a test item.
 */
import { describe, expect, it } from 'vitest';
import { ReplicationLink, findRegionProblems } from '../../../../src/api/global/link.ts';
import { AvailabilityReporter } from '../../../../src/api/availabilityReporter.ts';
import type { Member } from '../../../../src/api/table/table.ts';
import { clearAfterMs, canarySilenceMaxMs } from '../../../../src/services/availability/alarms.ts';
import { Availability, tablesMax } from '../../../../src/services/availability/availability.ts';
import {
  alarmLines,
  availabilityLines,
} from '../../../../src/services/availability/availabilityText.ts';
import { Canary } from '../../../../src/services/availability/canary.ts';
import type { CanaryOptions } from '../../../../src/services/availability/canary.ts';
import { formatPercent } from '../../../../src/services/availability/counts.ts';
import { rowsMax } from '../../../../src/services/availability/report.ts';
import type { Report } from '../../../../src/services/availability/report.ts';
import { Reporter } from '../../../../src/services/availability/reporter.ts';
import { windowMs } from '../../../../src/services/availability/series.ts';
import { subjectOf } from '../../../../src/services/availability/subject.ts';
import { EventQueue } from '../../../simulation/events.ts';
import { SimulatedProcess } from '../../../simulation/simulatedProcess.ts';
import { SeededRandom } from '../../../simulation/seededRandom.ts';

/**
 * Creates a monitor whose time starts at the beginning of a window. `alarmChanges` logs each alarm as
 * `+rule subject` when it is raised, and as `-rule subject` when it clears. `canaries` lists the
 * zones that must have a canary.
 */
function setUp(canaries: readonly string[] = []) {
  const events = new EventQueue();
  const clocks = { rate: 1, monotonicLagUs: 0, wallOffsetUs: 0 };
  const { clock, wallMs } = new SimulatedProcess('here', events, new SeededRandom(1), clocks);
  const startMs = wallMs();
  const alarmChanges: string[] = [];
  const availability = new Availability({
    clock,
    nowMs: () => wallMs() - startMs,
    zones: ['z1', 'z2'],
    canaries,
    onAlarmChange: ({ rule, subject, untilMs }) =>
      alarmChanges.push(`${untilMs ? '-' : '+'}${rule} ${subject}`.trim()),
  });
  const advance = (ms: number): Promise<void> => events.until(events.nowUs + ms * 1_000);
  const newReporter = (
    send: (deliver: () => void, report: Report) => void = (deliver) => deliver(),
  ): Reporter =>
    new Reporter({
      clock,
      everyMs: 5_000,
      send: async (report) =>
        send(() => availability.addReport({ ...report, by: 'endpoint' }), report),
    });
  const newCanary = (zone: string, callEndpoint: CanaryOptions['callApi']): Canary =>
    new Canary({
      zone,
      clock,
      callApi: callEndpoint,
      send: async (report) => availability.addReport(report),
      onChange: () => undefined,
    });
  return {
    availability,
    alarmChanges,
    clock,
    clocks,
    events,
    advance,
    newReporter,
    newCanary,
  };
}

function countWrites(
  reporter: Reporter,
  counts: { good?: number; failed?: number; table?: string },
): void {
  const { good = 0, failed = 0, table = 'orders' } = counts;
  for (let i = 0; i < good + failed; i += 1)
    reporter.count({ kind: 'write', tables: [table] }, i >= good);
}

describe('availability', () => {
  it('is the share of successful requests per window across all endpoints, averaged over windows', async () => {
    const { availability, advance, newReporter } = setUp();
    countWrites(newReporter(), { good: 1, failed: 1 });
    countWrites(newReporter(), { good: 1, failed: 1 });
    await advance(2 * windowMs);
    countWrites(newReporter(), { good: 1_000 });
    await advance(windowMs - 20_000);
    const { service, tables } = availability.status({ withWindows: true });
    const writes = service.served!.windows!.slice(-3).map((counts) => counts?.write);
    expect(writes).toEqual([{ requests: 4, failed: 2 }, undefined, { requests: 1_000, failed: 0 }]);
    expect(service.served!.mean).toEqual({ read: 1, write: 1 - 0.5 / 3 });
    expect(tables).toMatchObject([
      { table: 'orders', served: { lately: { write: { requests: 1_000 } } } },
    ]);
  });

  it('counts a late or duplicated report once, in its original window', async () => {
    const { availability, advance, newReporter } = setUp();
    let state = 'unreachable';
    const reporter = newReporter((deliver) => {
      if (state !== 'unreachable') deliver();
      if (state !== 'healthy') throw new Error(state);
    });
    countWrites(reporter, { failed: 7 });
    for (const nextState of ['answers are lost', 'healthy', 'healthy']) {
      await advance(windowMs);
      state = nextState;
    }
    const { service, alarms } = availability.status({ withWindows: true });
    const failed = service.served!.windows!.slice(-4).map((counts) => counts?.write.failed);
    expect([failed, alarms]).toEqual([[7, undefined, undefined, undefined], []]);
  });

  it('tracks a bounded number of tables, but counts every request for the service', async () => {
    const { availability, clocks, advance, newReporter } = setUp();
    const rowsPerReport: number[] = [];
    const reporter = newReporter((deliver, { batches }) => {
      rowsPerReport.push(batches.flatMap(({ rows }) => rows).length);
      deliver();
    });
    for (let i = 0; i < 12_000; i += 1) {
      countWrites(reporter, { good: 1, table: i % 2 === 0 ? `table-${i}` : `<${i}>` });
      if (i % 3_000 === 2_999) await advance(5_001);
    }
    const { service, tables } = availability.status();
    expect(Math.max(...rowsPerReport)).toBeLessThanOrEqual(rowsMax);
    expect([service.served!.lately.write.requests, tables.length]).toEqual([12_000, tablesMax]);
    clocks.wallOffsetUs = 25 * windowMs * 1_000;
    expect(availability.status().tables).toEqual([]);
  });

  it('sets no timers at an idle endpoint', async () => {
    const { availability, events, advance, newReporter } = setUp();
    countWrites(newReporter(), { good: 1 });
    await advance(6_000);
    availability.close();
    const { count } = events;
    await advance(windowMs);
    expect(events.count).toBe(count);
  });

  it('is never rounded up', () => {
    expect([1, 0.9999999, 0.9995, 0.99, 0.57, 0].map(formatPercent)).toEqual([
      '100 %',
      '99.999 %',
      '99.95 %',
      '99 %',
      '57 %',
      '0 %',
    ]);
  });
});

describe('an alarm', () => {
  it.each([
    [{ good: 495, failed: 5 }, []],
    [{ good: 0, failed: 4 }, []],
    [{ good: 494, failed: 5 }, ['+service', '+table orders']],
  ])('for the write counts %j, raises the alarms %j', async (counts, expectedAlarms) => {
    const { alarmChanges, advance, newReporter } = setUp();
    countWrites(newReporter(), counts);
    await advance(11_000);
    expect(alarmChanges).toEqual(expectedAlarms);
  });

  it(
    'is not raised during a day in which all requests fail for 2.5 s every five minutes',
    { tags: 'full' },
    async () => {
      const { availability, alarmChanges, clock, advance, newReporter } = setUp();
      const reporter = newReporter();
      clock.every(500, () => {
        const isFailover = clock.nowMs() % (windowMs + 7_000) > windowMs + 4_000;
        countWrites(reporter, isFailover ? { failed: 2 } : { good: 2 });
      });
      await advance(86_400_000);
      expect(alarmChanges).toEqual([]);
      expect(availability.status().service.served!.mean.write).toBeCloseTo(1 - 2.5 / 307, 4);
    },
  );

  it('is raised for a small table next to a large one, is displayed, and clears once', async () => {
    const { availability, alarmChanges, advance, newReporter } = setUp();
    const reporter = newReporter();
    countWrites(reporter, { good: 9_990, table: 'large' });
    countWrites(reporter, { good: 5, failed: 5 });
    await advance(70_000);
    const status = availability.status();
    expect([...alarmLines(status), ...availabilityLines(status)].join('\n')).toMatchInlineSnapshot(`
      "  ALARM for 1 min: writes of the table orders are at 50 %: 5 of 10 failed in 5 min


        reads     writes    availability in the last 5 min
        -         99.95 %   the service
        -         50 %      the table orders"
    `);
    await advance(windowMs + clearAfterMs);
    expect(alarmChanges).toEqual(['+table orders', '-table orders']);
  });
});

describe('a canary', () => {
  it.each([
    [
      'forgets what was written',
      async () => ({ json: {} }),
      'a read: the value read differs from the value written',
    ],
    ['never answers', () => new Promise<never>(() => undefined), 'no answer in 5 s'],
    [
      'rejects its access key',
      async () => ({ error: 'Denied\u001b', json: {} }),
      'a read: Denied?',
    ],
    ['never creates its table', async () => ({ error: 'ResourceNotFound', json: {} }), 'NotFound'],
  ])('raises an alarm if the endpoint %s', async (_, callEndpoint, expectedReason) => {
    const { availability, alarmChanges, advance, newCanary } = setUp();
    newCanary('z1', callEndpoint);
    await advance(90_000);
    expect([...new Set(alarmChanges)]).toEqual(['+canary z1']);
    expect(availability.status().canaries[0]!.why).toContain(expectedReason);
  });

  it('is reported missing after a clean stop only if the config requires it', async () => {
    const { alarmChanges, advance, newCanary } = setUp(['z1']);
    const alwaysThrottled = async () => ({ error: 'Throttling', json: {} });
    const canaries = ['z1', 'z2'].map((zone) => newCanary(zone, alwaysThrottled));
    await advance(2 * canarySilenceMaxMs);
    for (const canary of canaries) await canary.close();
    expect(alarmChanges).toEqual([]);
    await advance(2 * canarySilenceMaxMs);
    expect(alarmChanges).toEqual(['+silent z1']);
  });
});

it.each([
  ['Query', { TableName: 'arn:aws:dynamodb:local:000000000000:table/a' }, 'read', ['a']],
  ['BatchWriteItem', { RequestItems: { a: [], b: [] } }, 'write', ['a', 'b']],
  [
    'TransactGetItems',
    { TransactItems: [{ Get: { TableName: 'a' } }, { Get: { TableName: 'a' } }] },
    'read',
    ['a'],
  ],
  ['TransactWriteItems', { TransactItems: [null, 1, {}, { Put: { TableName: 2 } }] }, 'write', []],
  ['ExecuteStatement', { Statement: ' select * FROM "a.b"."index"' }, 'read', ['a.b']],
  [
    'ExecuteTransaction',
    { TransactStatements: [{ Statement: 'UPDATE a SET b = 1' }] },
    'write',
    ['a'],
  ],
  ['PutItem', undefined, 'write', []],
])(
  'classifies the operation %s with the request %j as a %s of the tables %j',
  (operation, request, kind, tables) => {
    expect(subjectOf(operation, request)).toEqual({ kind, tables });
  },
);

it('a restarted canary does not mistake its previous run’s value for its own lost writes', async () => {
  const { alarmChanges, advance, newCanary } = setUp();
  const Item = { by: { S: 'the last run' }, probe: { S: '7' } };
  newCanary('z1', async (operation) => ({ json: operation === 'GetItem' ? { Item } : {} }));
  await advance(windowMs);
  expect(alarmChanges).toEqual(['+canary z1']);
});

describe('another region of a global table', () => {
  /** Simulates an idle endpoint that replicates two tables to `westState` and one to `north`. */
  function setUpReplication() {
    const { availability, alarmChanges, clock, advance } = setUp();
    const clocks = { clock, nowMs: () => clock.nowMs() };
    const links = ['west', 'west', 'north'].map(
      (region, i) => new ReplicationLink(`table${i}`, { region } as Member, clocks),
    );
    new AvailabilityReporter({
      clock,
      tables: { isKnown: () => true, all: async () => [] },
      regionProblems: () => findRegionProblems(links, clocks),
      send: async (report) => availability.addReport(JSON.parse(JSON.stringify(report))),
    });
    const run = async (
      seconds: number,
      westState: 'healthy' | 'unreachable' | 'stuck',
    ): Promise<void> => {
      for (let second = 0; second < seconds; second += 1) {
        for (const link of links) {
          const state = link.to.region === 'west' ? westState : 'healthy';
          link.heartbeatError = state === 'unreachable' ? 'connection refused\n' : undefined;
          if (state !== 'unreachable') link.lastHeartbeatMs = clock.nowMs();
          if (state === 'healthy') link.replicatedUntilMs = clock.nowMs();
        }
        await advance(1_000);
      }
    };
    return { run, alarmChanges, alarmText: () => alarmLines(availability.status()).join('\n') };
  }

  it('raises one alarm while it is unreachable, but none for a restart', async () => {
    const { run, alarmChanges, alarmText } = setUpReplication();
    await run(15, 'unreachable');
    await run(30, 'healthy');
    expect(alarmChanges).toEqual([]);
    await run(300, 'unreachable');
    expect(alarmText()).toMatch(
      /region west is unreachable, .* \d+ s behind: connection refused\?$/m,
    );
    await run(75, 'healthy');
    expect(alarmChanges).toEqual(['+region west', '-region west']);
  });

  it('raises the alarm if it responds but accepts no writes', async () => {
    const { run, alarmText } = setUpReplication();
    await run(55, 'stuck');
    expect(alarmText()).toBe('');
    await run(20, 'stuck');
    expect(alarmText()).toContain('the region west responds, but replication to it is');
  });
});
