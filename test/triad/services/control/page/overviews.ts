/** Builds synthetic region overviews for the operators' page: empty, busy, and during an outage. */
import { Availability } from '../../../../../src/services/availability/availability.ts';
import type { AvailabilityStatus } from '../../../../../src/services/availability/availability.ts';
import {
  addTo,
  zeroCounts,
  wholeService,
} from '../../../../../src/services/availability/counts.ts';
import type { Row } from '../../../../../src/services/availability/report.ts';
import { windowMs } from '../../../../../src/services/availability/series.ts';
import { sumUsage } from '../../../../../src/services/control/consumers.ts';
import type { TableUsage } from '../../../../../src/services/control/consumers.ts';
import type { Overview } from '../../../../../src/services/control/page/overview.ts';
import { archiveStatus } from '../../../../../src/services/control/status/storageStatus.ts';
import type { TableStatus } from '../../../../../src/services/control/status/tableStatus.ts';
import { keyHashAlphabet } from '../../../../../src/storage/placement.ts';
import type { Clock } from '../../../../../src/platform/clock.ts';
import { SeededRandom } from '../../../../simulation/seededRandom.ts';

const zones = ['z1', 'z2', 'z3'];
const endMs = Date.UTC(2026, 4, 4, 14, 33, 20);
const tableNames = ['orders', 'carts', 'sessions', 'customers', 'inventory', 'payments', 'reviews'];
const noopTimer = { cancel: () => undefined };

interface OverviewOptions {
  readonly tables: number;
  /** A node is down, and requests to `orders` fail. */
  readonly hasOutage?: boolean;
}

function tableOf(i: number, hasOutage: boolean): TableStatus {
  const partitionCount = [16, 8, 12, 4][i] ?? 1 + (i % 3);
  const partitions = Array.from({ length: partitionCount }, (_, j) => ({
    group: 100 + 20 * i + j,
    from: j === 0 ? '' : keyHashAlphabet.charAt((j * keyHashAlphabet.length) / partitionCount),
    leader: hasOutage && i === 0 && j === 11 ? '' : `n${1 + (j % 3)}`,
  }));
  const table =
    tableNames[i] ?? `tenant-${i}.${'events-of-the-day-'.repeat(i % 10 === 0 ? 12 : 0)}log`;
  const bytes = Math.round((partitionCount * 6.2e9) / (1 + i ** 3));
  return { table, status: 'ACTIVE', splits: i === 1 ? 1 : 0, partitions, bytes };
}

function usageOf({ table, partitions }: TableStatus, i: number, random: SeededRandom): TableUsage {
  const partitionUsages = partitions.map(({ group }, j) => {
    const isHot = i === 1 && j === 5;
    const write = isHot ? 1_000 : (random.below(26) ** 2 / (1 + i * i)) * Number(i < 40);
    return { group, read: 2.4 * write, write, throttled: isHot ? 42 : 0 };
  });
  return { name: table, ...sumUsage(partitionUsages), partitions: partitionUsages };
}

const rowOf = (table: string, requests: number, failed = 0): Row => ({
  table,
  read: { requests: 3 * requests, failed: Math.floor(failed / 8) },
  write: { requests, failed },
});

function availabilityOf(tables: readonly string[], hasOutage: boolean): AvailabilityStatus {
  const windowCount = tables.length === 0 ? 0 : 140;
  let nowMs = endMs - windowCount * windowMs;
  const clock: Clock = {
    nowMs: () => nowMs,
    every: () => noopTimer,
    after: () => noopTimer,
    soon() {},
  };
  const ignoreAlarmChange = (): void => undefined;
  const availability = new Availability({
    clock,
    nowMs: clock.nowMs,
    zones,
    canaries: [],
    onAlarmChange: ignoreAlarmChange,
  });
  for (let number = 1; number <= windowCount; number += 1) {
    nowMs += windowMs;
    // Window 52 is a past incident, and an outage covers the last two windows.
    const isFailing = number === 52 || (hasOutage && number > windowCount - 2);
    const requests = Math.round(
      60_000 + 30_000 * Math.sin(number / 26) + 4_000 * Math.sin(number * number),
    );
    const failed = isFailing ? 3_000 : Number(number % 43 === 0) * 12;
    const rows = tables
      .slice(0, 40)
      .map((table, i) => rowOf(table, Math.ceil(requests / (1 + i * i)), i === 0 ? failed : 0));
    const sum = { table: wholeService, ...zeroCounts() };
    for (const row of rows) addTo(sum, row);
    const reportOf = (reporter: string, ...reportRows: readonly Row[]) => ({
      reporter,
      batches: [{ number, ageMs: 0, rows: reportRows }],
    });
    availability.addReport({ ...reportOf('e', sum, ...rows), by: 'endpoint' });
    availability.addReport({ ...reportOf('c', sum, rows[0]!), by: 'client' });
    for (const zone of zones) {
      const row = rowOf(wholeService, 300, isFailing && zone === 'z2' ? 23 : 0);
      const canaryFields = { by: 'canary', zone, why: 'a write: no answer in 5 s', isLast: false };
      availability.addReport({ ...reportOf(zone, row), ...canaryFields });
    }
    // Reading the status evaluates the alarms: it raises them, and clears those of the past
    // incident.
    if (isFailing || number === 54) availability.status();
  }
  return availability.status({ withWindows: true });
}

export function overviewOf({ tables: count, hasOutage = false }: OverviewOptions): Overview {
  const random = new SeededRandom(7);
  const tables = Array.from({ length: count }, (_, i) => tableOf(i, hasOutage));
  const configGroups = [1, 2, 3].map((group) => ({ group, leader: `n${group}` }));
  const groups = [...configGroups, ...tables.flatMap(({ partitions }) => partitions)];
  const nodes = ['n1', 'n2', 'n3', 'l1'].map((node, i) => {
    const up = !(hasOutage && node === 'n2');
    const leads = groups.filter(({ leader }) => leader === node).length;
    const counts =
      up && node !== 'l1' ? { replicas: groups.length, leads } : { replicas: 0, leads: 0 };
    return {
      node,
      zone: zones[i] ?? 'z3',
      up,
      mode: up ? 'up' : 'down',
      ...counts,
      reasons: [],
      ...(up && {
        disk: { sizeBytes: 500e9, freeBytes: node === 'l1' ? 498e9 : (362 - 7 * i) * 1e9 },
      }),
    } as const;
  });
  return {
    region: 'shop-eu',
    nodes,
    groups: groups.map(({ group, leader }) => ({
      group,
      leader,
      commit: 1,
      members: [],
      copying: [],
    })),
    tables,
    archive: archiveStatus(endMs - (hasOutage ? 200_000 : 7_000), 0, endMs),
    metadata: [{ node: 'm1', up: true }],
    uses: tables.map((table, i) => usageOf(table, i, random)),
    availability: availabilityOf(
      tables.map(({ table }) => table),
      hasOutage,
    ),
  };
}
