// Tests the checkers for queues and sets, which need no search over orders.

import { describe, expect, it } from 'vitest';
import { queue, set } from '../../../../conformance/history.ts';
import { searchLinearizable } from '../../../../conformance/checks/linearize/linearizability.ts';
import type { Model, Operation } from '../../../../conformance/history.ts';
import { isLong, seedOfTier } from '../../../tier.ts';
import { corruptCollection, generateCollection, type Workload } from './collectionHistories.ts';
import { randomFrom } from './generator.ts';

const modelOf = (workload: Workload): Model => (workload === 'queue' ? queue : set);
const workloads: Workload[] = ['queue', 'growing', 'elements', 'mixed'];
const bySearch = { switches: { uniqueValues: false }, explainMs: 0 };

function isLinearization(
  model: Model,
  history: readonly Operation[],
  order: readonly Operation[],
): boolean {
  let [state, time] = [model.init, -Infinity];
  for (const operation of order) {
    time = Math.max(time, operation.invoke);
    state = model.step(state, operation);
    if (state === undefined || time > (operation.return ?? Infinity)) return false;
  }
  const placed = new Set(order.map(({ process }) => process));
  const isComplete = history.every(({ status, process }) => status !== 'ok' || placed.has(process));
  return isComplete && placed.size === order.length;
}

describe(`generated histories (seed ${seedOfTier})`, () => {
  const runs = Number(process.env['BISIM_FUZZ'] ?? (isLong ? 30_000 : 100));

  const shapes = workloads.flatMap((each) => [0, 40].map((percent) => [each, percent] as const));

  it.each(shapes)(
    '%s, %i in 100 repeated: agrees with the general search',
    { timeout: 600_000 },
    (workload, repeatPercent) => {
      const random = randomFrom(seedOfTier);
      const model = modelOf(workload);
      let [violations, searches] = [0, 0];
      for (let run = 0; run < runs; run += 1) {
        let history = generateCollection(
          {
            workload,
            repeatPercent,
            operations: 3 + random(12),
            clients: 1 + random(5),
            durationMax: 1 + random(8),
            unknownPercent: [0, 10, 25][random(3)]!,
          },
          random,
        );
        for (let count = random(4); count > 0; count -= 1)
          history = corruptCollection(history, random);
        const found = searchLinearizable(history, model, { order: true, explainMs: 0 });
        const { verdict, order = [], operationsInvolved = [], anomaly } = found;
        const isSound =
          verdict === searchLinearizable(history, model, bySearch).verdict &&
          (verdict !== 'ok' || isLinearization(model, history, order)) &&
          (!anomaly || searchLinearizable(operationsInvolved, model, bySearch).verdict === verdict);
        if (!isSound) expect.fail(`${found.reason ?? verdict}\n${JSON.stringify(history)}`);
        if (verdict === 'violation') violations += 1;
        if (found.steps > 0 || (verdict === 'violation' && anomaly === undefined)) searches += 1;
      }
      expect(violations).toBeGreaterThan(runs / 10);
      if (repeatPercent === 0 || workload === 'elements')
        expect(searches).toBeLessThanOrEqual(workload === 'mixed' ? runs / 100 : 0);
      else expect(searches).toBeLessThanOrEqual(runs / (workload === 'queue' ? 100 : 10));
    },
  );

  it(
    'agrees with the search on repeated calls and sizes',
    { tags: 'slow', timeout: 600_000 },
    () => {
      const random = randomFrom(seedOfTier);
      const flag = (): boolean | null => [true, false, null][random(3)]!;
      const setCalls: (() => Row)[] = [
        () => ['add', random(2), flag()],
        () => ['remove', random(2), flag()],
        () => ['remove', 0, flag()],
        () => ['contains', random(2), random(2) === 0],
        () => ['read', null, [0, 1].filter(() => random(2) === 0)],
        () => ['size', null, random(3)],
      ];
      const queueCalls: (() => Row)[] = [
        () => enqueue(random(4)),
        () => dequeue([0, 1, null][random(3)]),
        () => (random(2) === 0 ? ['size', null, random(3)] : ['empty', null, random(2) === 0]),
      ];
      for (let run = 0; run < 2 * runs; run += 1) {
        const isQueue = run % 4 === 0;
        const [calls, model] = isQueue ? [queueCalls, queue as Model] : [setCalls, set as Model];
        const rows = Array.from({ length: 1 + random(6) }, (_, at): Row => {
          const [op, value, result] = calls[at === 0 ? 0 : random(calls.length)]!();
          const invoke = at + random(3);
          return [op, value, result, [invoke, random(6) === 0 ? null : invoke + random(5)]];
        });
        const history = operationsOf(rows);
        const { verdict } = searchLinearizable(history, model, { explainMs: 0 });
        if (verdict !== searchLinearizable(history, model, bySearch).verdict)
          expect.fail(`${verdict}: ${JSON.stringify(rows)}`);
      }
    },
  );

  it(
    'mixed: seldom needs the search, although many reads overlap removals',
    { tags: 'slow' },
    () => {
      const random = randomFrom(1);
      const shape = { operations: 200, clients: 10, durationMax: 50, unknownPercent: 2 };
      const results = Array.from({ length: 40 }, () => {
        const history = generateCollection({ ...shape, workload: 'mixed' }, random);
        return searchLinearizable(history, set, { maxSteps: 1 });
      });
      expect(results.map(({ verdict }) => verdict)).not.toContain('violation');
      expect(results.filter(({ steps }) => steps > 0).length).toBeLessThanOrEqual(4);
    },
  );

  it.each<Workload>(['queue', 'growing', 'elements'])(
    '%s: accepts a long history without a search',
    (workload) => {
      const operations = workload === 'growing' ? 1000 : 5000;
      const shape = { workload, operations, clients: 10, durationMax: 50, unknownPercent: 2 };
      const history = generateCollection(shape, randomFrom(1));
      expect(searchLinearizable(history, modelOf(workload), { maxSteps: 1 })).toMatchObject({
        verdict: 'ok',
        steps: 0,
      });
    },
  );
});

/** Calls are sequential unless they have times. An end of null is an unknown outcome. */
type Row = [op: string, value: unknown, result?: unknown, times?: [number, number | null]];

const operationsOf = (rows: readonly Row[]): Operation[] =>
  rows.map(([op, value, result = null, [invoke, end] = [NaN, NaN]], at) => ({
    process: at,
    op,
    value,
    result,
    invoke: Number.isNaN(invoke) ? 10 * at : invoke,
    return: Number.isNaN(end) ? 10 * at + 5 : end,
    status: end === null ? 'info' : 'ok',
  }));

const enqueue = (value: unknown): Row => ['enqueue', value];
const dequeue = (result: unknown): Row => ['dequeue', null, result];
const timedOutDequeue = (invoke: number): Row => ['dequeue', null, null, [invoke, null]];
const add = (value: unknown): Row => ['add', value];
const read = (...members: unknown[]): Row => ['read', null, members];
const check = (rows: readonly Row[], overrides: Partial<Model> = {}) => {
  const model = modelOf(rows.some(([op]) => op.endsWith('queue')) ? 'queue' : 'mixed');
  return searchLinearizable(operationsOf(rows), { ...model, ...overrides });
};

describe('a violation names its element', () => {
  it.each<[string, unknown, Row[], number[]]>([
    ['lost', 'a', [enqueue('a'), enqueue('b'), dequeue('b')], [0, 1, 2]],
    ['lost', 'b', [enqueue('a'), enqueue('b'), timedOutDequeue(0), dequeue(null)], [1, 3]],
    ['lost', 'a', [enqueue('a'), dequeue(null), timedOutDequeue(16)], [0, 1]],
    ['stale', 'a', [enqueue('a'), dequeue(null), dequeue('a')], [0, 1, 2]],
    ['duplicated', 'a', [enqueue('a'), dequeue('a'), enqueue('b'), dequeue('a')], [0, 1, 3]],
    ['reordered', 'b', [enqueue('a'), enqueue('b'), dequeue('b'), dequeue('a')], [0, 1, 2, 3]],
    ['duplicated', 1, [...[1, 1].map(enqueue), ...[1, 1, 1].map(dequeue)], [0, 1, 2, 3, 4]],
    ['reordered', 2, [...[1, 1, 2].map(enqueue), ...[1, 2, 1].map(dequeue)], [0, 1, 2, 3, 4, 5]],
    ['lost', 1, [add(1), add(1), read()], [0, 2]],
    ['phantom', 'c', [enqueue('a'), dequeue('c')], [1]],
    ['phantom', 'a', [dequeue('a'), enqueue('a')], [0, 1]],
    ['lost', 2, [add(1), add(2), add(3), read(3, 1)], [1, 3]],
    ['lost', 1, [['add', 1, null, [0, null]], read(1), read()], [0, 1, 2]],
    ['stale', 1, [add(1), read(), read(1)], [0, 1, 2]],
    ['duplicated', 1, [add(1), read(1, 1)], [0, 1]],
    ['phantom', { id: 9 }, [add(1), read(1, { id: 9 })], [1]],
    ['resurrected', 1, [add(1), ['remove', 1], read(1)], [0, 1, 2]],
    ['resurrected', 1, [add(1), add(1), ['remove', 1], read(1)], [0, 1, 2, 3]],
    ['lost', 1, [add(1), ['remove', 1], add(1), read(), read()], [0, 1, 2, 3]],
    ['reordered', 2, [add(1), add(2), ['read', null, [2], [4, 20]]], [0, 2, 1]],
  ])('%s %j in %j', (anomaly, element, rows, involved) => {
    const found = check(rows);
    expect(found).toMatchObject({ verdict: 'violation', anomaly: `${anomaly}-element`, element });
    expect(found.operationsInvolved?.map(({ process }) => process)).toEqual(involved);
  });

  it('finds that overlapping elements never leave the queue empty', () => {
    const rows = (secondEnqueued: number): Row[] => [
      enqueue('a'),
      ['dequeue', null, null, [10, 40]],
      ['enqueue', 'b', null, [15, secondEnqueued]],
      ['dequeue', null, 'a', [30, 35]],
      ['dequeue', null, 'b', [45, 50]],
    ];
    expect(check(rows(29)).operationsInvolved).toHaveLength(5);
    expect(check(rows(30)).verdict).toBe('ok');
  });
});

describe('repeated values', () => {
  const timedOut = (op: string, value: unknown, invoke = 0): Row => [
    op,
    value,
    null,
    [invoke, null],
  ];

  it.each<[string, Row[]]>([
    ['had no effect', [timedOut('enqueue', 1), enqueue(1), dequeue(1), dequeue(null)]],
    ['came first', [timedOut('enqueue', 1), ...[2, 1].map(enqueue), ...[1, 2, 1].map(dequeue)]],
    ['came last', [timedOut('enqueue', 1), ...[1, 2].map(enqueue), ...[1, 2, 1].map(dequeue)]],
    ['undid a removal', [timedOut('add', 1), add(1), ['remove', 1], read(), read(1)]],
    ['was a removal', [add(1), timedOut('remove', 1), read(), ['remove', 1]]],
  ])('accepts a first attempt that %s, without the general search', (_name, rows) => {
    expect(check(rows)).toMatchObject({ verdict: 'ok', steps: 0 });
  });

  it('decides hundreds of them in one queue', () => {
    const shape = { operations: 5000, clients: 3, durationMax: 9, unknownPercent: 2 };
    const history = generateCollection(
      { ...shape, workload: 'queue', repeatPercent: 10 },
      randomFrom(1),
    );
    expect(searchLinearizable(history, queue, { maxSteps: 1 })).toMatchObject({
      verdict: 'ok',
      steps: 0,
    });
  });

  it('says that a copy is lost, if another was returned', () => {
    const { reason } = check([enqueue(1), enqueue(1), dequeue(1), dequeue(null)]);
    expect(reason).toContain('no dequeue returned that copy of 1. No other matching');
  });

  it('names the value that leaves a history undecided, and no harmless one', () => {
    const resultWith = (...rows: Row[]) => {
      const overlapping = Array.from({ length: 9 }, (_, at): Row => ['enqueue', at, null, [0, 1]]);
      const history = operationsOf([...overlapping, enqueue(1), ...rows]);
      return searchLinearizable(history, queue, { maxSteps: 1 });
    };
    const copies = Array.from({ length: 40 }, () => enqueue('x'));
    const { reason, gaps } = resultWith(...copies, dequeue(null));
    expect(reason).toMatch(/undecided.*value "x"/);
    expect(gaps.find(({ id }) => id === 'unfinished')?.next).toContain('"token"');
    expect(resultWith(['size', null, 3]).reason).toMatch(/undecided.*placed$/);
  });
});

describe('the general search takes over', () => {
  it.each<[string, string, Row[], Partial<Model>]>([
    ['an enqueued null', 'ok', [enqueue(null), enqueue(1), dequeue(null), dequeue(1)], {}],
    ['a wrong size', 'violation', [enqueue(1), ['size', null, 2]], {}],
    ['a wrong size of a set', 'violation', [add(1), ['empty', null, true]], {}],
    ['initial elements', 'violation', [dequeue(null)], { init: [1] }],
    ['another step', 'violation', [enqueue(1), dequeue(1)], { step: () => undefined }],
  ])('for %s', (_name, verdict, rows, overrides) => {
    const found = check(rows, overrides);
    expect([found.verdict, found.anomaly]).toEqual([verdict, undefined]);
  });
});
