import { expect, it } from 'vitest';
import type { OtlpRecord } from '../../../../conformance/project/recording/otlp.ts';
import { OtlpPrecision } from '../../../../conformance/project/recording/otlpPrecision.ts';

const [ns, us, ms] = [1, 1e3, 1e6];

/** `times` has a start and an end in milliseconds for each span, as in `1.5-2 3-4`. */
function infer(language: string | undefined, times: string) {
  const precision = new OtlpPrecision();
  const precisions = times.split(' ').map((pair) => {
    const [begin, end] = pair.split('-').map((time) => BigInt(Math.round(Number(time) * ms)));
    const resource = language === undefined ? {} : { 'telemetry.sdk.language': language };
    const record = { kind: 'span', process: 'p', resource, begin, end } as OtlpRecord;
    precision.add(record);
    return precision.precisionOf(record);
  });
  const { contradictions } = precision;
  return { ticksNs: precisions.map(({ tickNs }) => tickNs), contradictions };
}

const threeCutEnds = '0.100001-1 1.100001-2 2.100001-3 3.100001-3.500001';
const shiftedStarts = '0.990001-1.300001 1.980001-2.300001 2.970001-3.300001 3.990001-4.300001';

it.each([
  ['exact times', 'nodejs', '0.100001-0.200001 1.100001-1.200001', [ns, ns]],
  ['cut starts', 'python', '0-0.200001 1-1.200001', [ms, ms]],
  ['cut ends', 'python', '0.100001-1 1.100001-2', [ms, ms]],
  ['ends in microseconds', 'go', '0.100001-0.201 1.100001-2', [us, us]],
  ['an end that is round by chance', 'go', '0.100001-1 1.100001-1.200001', [ns, ns]],
  [
    'cut ends and an end that copies its start',
    undefined,
    '0.100001-0.100001 1.100001-2',
    [ms, ms],
  ],
  ['spans without a duration', 'go', '0.100001-0.100001', [ns]],
  ['an end that the SDK replaced', 'nodejs', '0.100001-0.100001', [ms]],
  ['callers that differ', 'webjs', '0-0.200001 1.100001-2 3.100001-3.200001', [ms, ms, ns]],
  ['one round end of an unnamed SDK', undefined, '0.100001-1 1.100001-1.200001', [ns, ns]],
  ['many round ends of an unnamed SDK', undefined, threeCutEnds, [ms, ms, ms, ns]],
  ['times from performance.now()', 'nodejs', shiftedStarts, [ms, ms, ms, ms]],
  ['the same times from another SDK', 'go', shiftedStarts, [ns, ns, ns, ns]],
])('infers the precision of %s, in either order', (_, language, times, ticksNs) => {
  expect(infer(language, times)).toEqual({ ticksNs, contradictions: [] });
  const reversed = times.split(' ').toReversed().join(' ');
  expect(infer(language, reversed).ticksNs).toEqual(ticksNs.toReversed());
});

it('reports many round ends that count as exact', () => {
  const { ticksNs, contradictions } = infer('go', threeCutEnds);
  expect(ticksNs).toEqual([ns, ns, ns, ns]);
  expect(contradictions).toHaveLength(1);
});
