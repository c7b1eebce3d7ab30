/** Tests that `Temporal.Now` is a clock like `Date.now`. Node has it from version 26 on. */
import { describe, expect, it } from 'vitest';
import { Random } from '../../../conformance/base/runtime/random.ts';
import { SubjectRuntime } from '../../../conformance/base/runtime/subjectRuntime.ts';
import { globalTemporal } from '../../../conformance/base/runtime/temporal.ts';

const read = (method: string, ...args: string[]): string =>
  String(Reflect.apply(Reflect.get(globalTemporal()!.Now, method) as () => unknown, null, args));

describe.skipIf(globalTemporal() === undefined)('Temporal.Now', () => {
  it('follows virtual time inside an instance, and real time outside', async () => {
    const runtime = new SubjectRuntime(new Random(1));
    const readings = await runtime.run(async () => {
      await runtime.api.advance(Date.parse('2100-01-01T23:30:00Z') - Date.now());
      return {
        instant: read('instant'),
        zoned: read('zonedDateTimeISO', '+01:00'),
        dateTime: read('plainDateTimeISO', 'UTC'),
        date: read('plainDateISO', '+01:00'),
        time: read('plainTimeISO', 'UTC'),
        localYear: read('plainDateISO').slice(0, 4),
      };
    });
    runtime.close();
    expect(readings).toEqual({
      instant: '2100-01-01T23:30:00Z',
      zoned: '2100-01-02T00:30:00+01:00[+01:00]',
      dateTime: '2100-01-01T23:30:00',
      date: '2100-01-02',
      time: '23:30:00',
      localYear: '2100',
    });
    expect(Math.abs(Date.parse(read('instant')) - Date.now())).toBeLessThan(60_000);
  });
});
