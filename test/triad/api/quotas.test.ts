/**
 * Tests the limits on how often table settings may change, and the opt-in for encryption settings.
 */
import { expect, it } from 'vitest';
import type { Context } from '../../../src/api/context.ts';
import { parseKmsKey } from '../../../src/api/table/encryption.ts';
import { Parameters } from '../../../src/api/input/parameters.ts';
import {
  changedThroughput,
  decreasesOn,
  recordSettingChange,
} from '../../../src/api/table/quotas.ts';
import type { Table, Throughput } from '../../../src/api/table/table.ts';

const minuteMs = 60_000;
const dayMinutes = 24 * 60;

/** Attempts the change once a minute, and returns the minutes in which it was accepted. */
function acceptedMinutes(minutes: number, change: (nowMs: number) => void): readonly number[] {
  return Array.from({ length: minutes }, (_, minute) => minute).filter((minute) => {
    try {
      change(minute * minuteMs);
      return true;
    } catch {
      return false;
    }
  });
}

it('accepts 27 throughput decreases a day, as AWS documents, and resets the count the next day', () => {
  let throughput: Throughput = { read: 100, write: 1 };
  const minutes = acceptedMinutes(dayMinutes, (nowMs) => {
    throughput = changedThroughput(throughput, { read: throughput.read - 1, write: 1 }, nowMs);
  });
  expect(minutes.slice(0, 6)).toEqual([0, 1, 2, 3, 63, 123]);
  const counts = [dayMinutes - 1, dayMinutes].map((minute) =>
    decreasesOn(throughput, minute * minuteMs),
  );
  expect([minutes.length, ...counts]).toEqual([27, 27, 0]);
});

it.each([
  ['timeToLive', 130, [0, 60, 120]],
  ['onDemand', dayMinutes + 1, [0, 1, 2, 3, dayMinutes]],
] as const)(
  'accepts another change of %s once its waiting period is over',
  (setting, minutes, expected) => {
    let table = {} as Table;
    expect(
      acceptedMinutes(minutes, (nowMs) => (table = recordSettingChange(table, setting, nowMs))),
    ).toEqual(expected);
  },
);

it('rejects server-side encryption unless the operator passed --accept-sse', () => {
  const requestSse = (Enabled: boolean) =>
    parseKmsKey(new Parameters({ Enabled }), { acceptsSse: false } as Context);
  expect(() => requestSse(true)).toThrow('--accept-sse');
  expect(requestSse(false)).toBeNull();
});
