// Tests the timeline that a report draws for a history. Each operation is a bar from its call to
// its return, and a dot in the bar marks its linearization point. In the timeline's data,
// `refusals` lists the operations that cannot extend the longest legal order.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { checkLinearizable, kv, timelineHtml } from '../../../../conformance/history.ts';
import type { Model, Operation } from '../../../../conformance/history.ts';
import { toColumns } from '../../../../conformance/checks/linearize/columns.ts';
import { showValue } from '../../../../conformance/base/text/showValue.ts';
import type { TimelineData } from '../../../../conformance/results/history/timeline.ts';
import { layOut } from '../../../../conformance/report/timeline/layout.ts';
import { offendersOf, pointsOf } from '../../../../conformance/report/timeline/selection.ts';
import {
  timelineData,
  timelineView,
} from '../../../../conformance/checks/linearize/timelineData.ts';
import { runSync } from '../../../../conformance/checks/linearize/coroutine.ts';
import { historySection } from '../../../../conformance/ui/reporters/html/articleSections.ts';
import { corrupt, generate, randomFrom, smallShape } from './generator.ts';
import { isLinearizable } from './oracle.ts';
import { isLong } from '../../../tier.ts';
import { compileModel } from '../../../../conformance/checks/linearize/models/compileModel.ts';
import { compileMachine } from '../../../../conformance/checks/linearize/models/stepMachine.ts';
import { linearizeFiles } from '../../withoutConfig.ts';

function timelineDataOf(
  history: Operation[],
  options: Parameters<typeof timelineData>[2] = {},
): TimelineData {
  const result = checkLinearizable(history, kv);
  return runSync(timelineData(toColumns(history), result, { model: kv, ...options }));
}

const histories = Array.from({ length: isLong ? 10_000 : 300 }, (_, seed) => {
  const random = randomFrom(seed);
  const history = generate(smallShape(random), random);
  return seed % 3 === 0 ? history : corrupt(history, random);
});

const operationAtTime = (invoke: number, fields: Partial<Operation>): Operation => {
  return {
    process: invoke,
    op: 'get',
    key: 'k',
    invoke,
    return: invoke + 1,
    status: 'ok',
    ...fields,
  };
};
const put = operationAtTime(0, { op: 'put', value: 1 });
const staleReadHistory = [put, operationAtTime(2, { result: null })];

const compileKv: NonNullable<typeof kv.compile> = (columns, partition) =>
  compileMachine(columns, partition, compileModel(kv));

describe('timeline data', () => {
  it(
    'has a legal order for every key, which covers all operations exactly if the key is linearizable',
    { tags: 'slow' },
    () => {
      let violations = 0;
      for (const history of histories) {
        const data = timelineDataOf(history);
        expect(data.notes).toEqual([]);
        data.keys.forEach(({ order }, key) => {
          const keyOperations = history.filter(
            ({ status }, row) => data.key[row] === key && status !== 'fail',
          );
          expect(order === undefined).toBe(keyOperations.length === 0);
          if (order === undefined) return;
          expect(order.isComplete).toBe(isLinearizable(keyOperations));
          const ordered = order.operations.map((row) => history[row]!);
          const states = [kv.init];
          const unordered = new Set(keyOperations);
          for (const operation of ordered) {
            expect(unordered.delete(operation)).toBe(true);
            const skipped = [...unordered].filter(
              (each) => each.status === 'ok' && each.return! < operation.invoke,
            );
            expect(skipped).toEqual([]);
            states.push(kv.step(states.at(-1), operation));
          }
          expect(states).not.toContain(undefined);
          expect(order.states).toEqual(states.map(showValue));
          expect([...unordered].every(({ status }) => status === 'info')).toBe(order.isComplete);
          if (order.isComplete) return;
          violations += 1;
          expect(kv.step(states.at(-1), history[order.refusals[0]!.operation]!)).toBeUndefined();
        });
      }
      expect(violations).toBeGreaterThan(30);
    },
  );

  it('agrees with the text report', { tags: 'slow' }, () => {
    for (const history of histories) {
      const { longestPrefix, operationsInvolved } = checkLinearizable(history, kv);
      if (longestPrefix === undefined) continue;
      const { keys, firstKey, involved, invoke } = timelineDataOf(history);
      const { operations, states } = keys[firstKey!]!.order!;
      // `placed` is the number of operations in the prefix.
      expect([operations.length, states.at(-1)]).toEqual([
        longestPrefix.placed,
        longestPrefix.state,
      ]);
      expect(involved.map((row) => invoke[row])).toEqual(
        operationsInvolved?.map((each) => each.invoke),
      );
    }
  });

  it.each([false, true])(
    'preserves overlaps, and keeps linearization points inside their bars (to scale: %s)',
    { tags: 'slow' },
    (isToScale) => {
      for (const history of histories) {
        const data = timelineDataOf(history);
        const [points, offenders] = [pointsOf(data), offendersOf(data, undefined)];
        const { bars } = layOut(data, [...history.keys()], { points, offenders, isToScale });
        const misplaced = bars.filter(({ operation, left, right, point, row }) => {
          // A bar is misplaced if its point is outside it, if it overlaps another bar in its row,
          // or if the drawing contradicts the linearization order or the real-time order.
          const step = points.step[operation]!;
          if (step >= 0 !== (left <= point && point <= right)) return true;
          return bars.some((other) => {
            if (other.operation === operation) return false;
            if (other.row === row && left < other.right && other.left < right) return true;
            const isSameKey = data.key[other.operation] === data.key[operation];
            if (isSameKey && step < points.step[other.operation]! && other.point < point)
              return true;
            const end = data.end[operation] ?? null;
            return end !== null && end < data.invoke[other.operation]! !== right < other.left;
          });
        });
        expect(misplaced).toEqual([]);
      }
    },
  );

  it.each([
    ['time runs out', { limitMs: 0 }, /time limit/],
    [
      'the model rejects the order',
      { model: { ...kv, step: () => undefined, compile: compileKv } },
      /replayed/,
    ],
    ['the model throws', { model: { ...kv, describeState: () => expect.fail('oops') } }, /oops/],
  ])('explains a violation without linearization points if %s', (_, options, note) => {
    const { keys, notes, refusals } = timelineDataOf(staleReadHistory, options);
    expect(keys).toEqual([{ name: '"k"' }]);
    expect(notes).toEqual([expect.stringMatching(note)]);
    expect(refusals).toEqual([{ operation: 1, why: 'impossible while the state is 1' }]);
  });

  it('keeps the offending operations of a history that is too long', () => {
    const others = Array.from({ length: 50 }, (_, i) => operationAtTime(2 + i, { key: 'other' }));
    const data = timelineDataOf([put, ...others, operationAtTime(99, {})], { operationsMax: 10 });
    expect(data.involved.map((row) => data.invoke[row])).toEqual([0, 99]);
    expect(data.notes[0]).toMatch(/Only 11 of 52 operations/);
  });
});

describe('timeline page', () => {
  it('uses the descriptions of a custom model that reads the process', () => {
    const model: Model = {
      name: 'lock',
      operations: ['lock'],
      init: null,
      step: (owner, { process }) => (owner === null ? process : undefined),
      describeState: (owner) => `owner ${showValue(owner)}`,
      whyNot: () => 'already locked',
    };
    const history = [operationAtTime(0, { op: 'lock' }), operationAtTime(2, { op: 'lock' })];
    const html = timelineHtml(history, checkLinearizable(history, model), { title: 't', model });
    expect(html).toContain('Cannot come next: already locked');
    expect(html).toContain('<code>owner null</code>, after: <code>owner 0</code>');
  });

  it('shows the order that was checked, and none for a weaker level', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'bisim-timeline-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const file = join(folder, 'history.jsonl');
    writeFileSync(
      file,
      [put, operationAtTime(2, { result: '1' })]
        .map((each) => `${JSON.stringify(each)}\n`)
        .join(''),
    );
    const linearizable = (await linearizeFiles([file], { timeline: {} })).files[0]!;
    expect(linearizable.timeline?.match(/class="tl-dot" style/g)).toHaveLength(2);
    const sequential = (await linearizeFiles([file], { timeline: {}, consistency: 'sequential' }))
      .files[0]!;
    expect(sequential.timeline).not.toContain('class="tl-dot"');
  });

  const date = (second: number): string => `2026-01-05T10:00:0${second}Z`;
  it.each([
    ['time', [put]],
    ['time in seconds', [{ ...put, invoke: date(0), return: date(1) }]],
    [
      'time in line numbers',
      [
        { type: 'invoke', process: 0, op: 'put', key: 'k', value: 1 },
        { type: 'ok', process: 0 },
      ],
    ],
  ])('labels the time axis of a file "%s"', async (label, lines) => {
    const folder = mkdtempSync(join(tmpdir(), 'bisim-timeline-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const file = join(folder, 'history.jsonl');
    writeFileSync(file, lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
    const { timeline } = (await linearizeFiles([file], { timeline: {} })).files[0]!;
    expect(timeline).toContain(`<small>${label} →</small>`);
  });

  it('labels the time axis with the unit that the caller gives, escaped', () => {
    const options = { title: 't', timeUnit: '<ms' };
    const html = timelineHtml([put], checkLinearizable([put], kv), options);
    expect(html).toContain('<small>time in &lt;ms →</small>');
  });

  it('accepts an empty history', () => {
    const html = timelineHtml([], checkLinearizable([], kv), { title: 't', model: kv });
    expect(html).toContain('<p>The history is empty.</p>');
  });

  it("gives a report's size budget to the timelines of violations first", () => {
    const bands = [{ from: 90, to: 99, label: 'x'.repeat(4_000_000) }];
    const results = [[put], staleReadHistory].map((history) => {
      const result = checkLinearizable(history, kv);
      return timelineView(history, result, { title: 't', bands });
    });
    const [failed, passed] = historySection(results).pieces;
    expect(failed?.text).toMatch(/failed[^]*application\/json/);
    expect(passed?.text).toMatch(/tl-bar[^]*This timeline is static/);
    expect(passed?.bytes).toBeLessThan(10_000);
  });
});
