import { describe, expect, it } from 'vitest';
import { checkLinearizable } from '../../../conformance/history.ts';
import type { Operation } from '../../../conformance/history.ts';
import { checkInput } from '../../../src/api/input/checkInput.ts';
import type { Shape } from '../../../src/api/input/shape.ts';
import { SeededRandom } from '../seededRandom.ts';
import { Generator } from './generator.ts';
import { itemText } from './items.ts';
import { planRequest } from './planners.ts';
import { dataOperations, flagValuesOf, shapeAt } from './surface.ts';
import { pageText, partitionModel } from './tableModel.ts';
import type { Call, Result } from './tableModel.ts';
import { searchVerdict } from '../searchVerdict.ts';

/** Every `path=value` that the schema allows. */
function flagsOf(shape: Shape, path: string): readonly string[] {
  if (shape.kind === 'list' || shape.kind === 'map') return flagsOf(shape.element, path);
  if (shape.kind !== 'structure') return (flagValuesOf(shape) ?? []).map((v) => `${path}=${v}`);
  return [...shape.members.values()].flatMap((each) => flagsOf(each.shape, `${path}.${each.name}`));
}

/** Every `path=value` that a request has. */
function flagsIn(json: unknown, shape: Shape, path: string): readonly string[] {
  if (json === undefined) return [];
  if (shape.kind === 'list' || shape.kind === 'map')
    return Object.values(json as object).flatMap((each) => flagsIn(each, shape.element, path));
  if (shape.kind !== 'structure') return flagValuesOf(shape) ? [`${path}=${json as string}`] : [];
  return [...shape.members.values()].flatMap(({ name, shape: member }) =>
    flagsIn((json as Record<string, unknown>)[name], member, `${path}.${name}`),
  );
}

/** The schema allows these, but the operation rejects them, or does so for a numeric sort key. */
const invalidFlags = [
  /^(Put|Delete)Item\.ReturnValues=(ALL_NEW|UPDATED_)/,
  /^Query\.KeyConditions\.ComparisonOperator=(IN|NE|BEGINS_WITH|(NOT_)?(NULL|CONTAINS))$/,
];

describe('the generated workload', () => {
  it('takes its operations from the API', () => {
    expect(dataOperations).toEqual(expect.arrayContaining(['GetItem', 'ExecuteTransaction']));
    expect(dataOperations).not.toContain('CreateTable');
  });

  it.each(dataOperations)('sends %s with every value of every flag', (operation) => {
    const generator = new Generator(new SeededRandom(1), () => 'a');
    const shape = shapeAt(operation);
    const unsent = new Set(
      flagsOf(shape, operation).filter((flag) => !invalidFlags.some((each) => each.test(flag))),
    );
    expect(unsent.size).toBeGreaterThan(0);
    for (let i = 0; i < 20_000 && unsent.size > 0; i += 1) {
      const { request } = planRequest(operation, generator);
      checkInput(operation, request);
      for (const flag of flagsIn(request, shape, operation)) unsent.delete(flag);
    }
    expect([...unsent]).toEqual([]);
  });
});

describe('the reference model of a table', () => {
  // Each call has its result, and optionally an earlier start. By default they run in turn.
  const verdictOf = (...calls: readonly (readonly [Call, Result, number?])[]): string => {
    const history = calls.map(([value, result, invoke], i): Operation => {
      const times = { invoke: invoke ?? 2 * i, return: 2 * i + 1 };
      return { process: i, op: value.kind, key: 'a', value, status: 'ok', result, ...times };
    });
    return searchVerdict(checkLinearizable(history, partitionModel));
  };
  const one = { k: 'a', s: 1, n: 0, padding: 3_000 };
  const two = { k: 'a', s: 2, n: 0 };
  const done = { text: itemText(undefined) };
  const puts = [one, two].map((item) => [{ kind: 'put', k: 'a', s: item.s, item }, done] as const);
  const query = { kind: 'query', k: 'a', consistency: 'consistent' } as const;
  const page = (...items: (typeof two)[]): Result => ({
    text: pageText({ items, counts: [items.length, items.length], lastKey: undefined }),
  });

  it('accepts a stale query only if it may be stale, and returns a prefix of the writes', () => {
    expect(verdictOf(...puts, [query, page(one, two)])).toBe('ok');
    expect(verdictOf(...puts, [query, page(one), 0])).toBe('ok');
    expect(verdictOf(...puts, [query, page(two), 0])).toBe('violation');
    expect(verdictOf(...puts, [query, page(one)])).toBe('violation');
  });

  it('rejects a lost update', () => {
    const changes = [{ name: 'n', action: 'ADD', value: 1 }] as const;
    const call = { kind: 'update', k: 'a', s: 2, changes, returnValues: 'UPDATED_NEW' } as const;
    const update = [call, { text: itemText({ n: 1 }) }] as const;
    expect(verdictOf(...puts, update)).toBe('ok');
    expect(verdictOf(...puts, update, update)).toBe('violation');
  });

  it('charges a delete for the size of the item, and for its index entry', () => {
    const verdictAt = (total: number): string =>
      verdictOf(...puts, [
        { kind: 'delete', k: 'a', s: 1 },
        { ...done, cost: { total } },
      ]);
    expect([2, 3, 4, 5].map(verdictAt)).toEqual(['violation', 'violation', 'ok', 'violation']);
  });
});
