/** Checks condition and update expressions against a simple reference model. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { encodeChange, prepareChange, evaluateChange } from '../../../src/item/change.ts';
import { evaluateCondition } from '../../../src/item/expressions/evaluate.ts';
import { Expressions } from '../../../src/item/expressions/expressions.ts';
import { attributesToJson, parseAttributeMap } from '../../../src/item/json.ts';
import { decodeStoredItem, encodeStoredItem } from '../../../src/item/storedText.ts';
import type { Attributes } from '../../../src/item/value.ts';
import { forAll } from '../../forAll.ts';

const noNames = new Map<string, string>();

/** An item whose attributes are integers, as a plain object. */
const plainItem = fc.dictionary(fc.constantFrom('a', 'b', 'c'), fc.integer({ min: 0, max: 3 }));
const itemOf = (numbers: Readonly<Record<string, number>>): Attributes =>
  parseAttributeMap(
    Object.fromEntries(Object.entries(numbers).map(([name, n]) => [name, { N: String(n) }])),
  );
type Numbers = Readonly<Record<string, number>>;

interface GeneratedCondition {
  readonly text: string;
  readonly evaluate: (item: Numbers) => boolean;
}
const operators = {
  '=': (a: number | undefined, b: number) => a === b,
  '<>': (a: number | undefined, b: number) => a !== b,
  '<': (a: number | undefined, b: number) => a !== undefined && a < b,
  '>=': (a: number | undefined, b: number) => a !== undefined && a >= b,
};
const names = fc.constantFrom('a', 'b', 'c');
const { condition } = fc.letrec<{ condition: GeneratedCondition }>((tie) => ({
  condition: fc.oneof(
    { depthSize: 'small' },
    fc
      .tuple(
        names,
        fc.constantFrom(...(Object.keys(operators) as (keyof typeof operators)[])),
        fc.nat(3),
      )
      .map(([name, op, n]): GeneratedCondition => {
        return { text: `${name} ${op} :n${n}`, evaluate: (item) => operators[op](item[name], n) };
      }),
    names.map((name): GeneratedCondition => {
      return { text: `attribute_exists(${name})`, evaluate: (item) => item[name] !== undefined };
    }),
    tie('condition').map(({ text, evaluate }): GeneratedCondition => {
      return { text: `NOT (${text})`, evaluate: (item) => !evaluate(item) };
    }),
    fc.tuple(tie('condition'), tie('condition')).map(([a, b]): GeneratedCondition => {
      return {
        text: `(${a.text}) OR ${b.text}`,
        evaluate: (item) => a.evaluate(item) || b.evaluate(item),
      };
    }),
  ),
}));
const numberValues = parseAttributeMap({
  ':n0': { N: '0' },
  ':n1': { N: '1' },
  ':n2': { N: '2' },
  ':n3': { N: '3' },
});

forAll([condition, plainItem])(
  'a condition evaluates as the reference model does',
  (generated, numbers) => {
    const parsed = new Expressions(noNames, numberValues).condition(
      'ConditionExpression',
      generated.text,
    );
    expect(evaluateCondition(parsed, { item: itemOf(numbers), values: numberValues })).toBe(
      generated.evaluate(numbers),
    );
  },
);

describe('an update', () => {
  const clauses = fc.uniqueArray(
    fc.tuple(names, fc.constantFrom('set', 'plus', 'add', 'remove'), fc.nat(3)),
    { selector: ([name]) => name, minLength: 1 },
  );
  forAll([clauses, plainItem])(
    'changes an item as the reference model does',
    (actions, numbers) => {
      const model: Record<string, number> = { ...numbers };
      const [set, add, remove]: [string[], string[], string[]] = [[], [], []];
      for (const [name, kind, n] of actions) {
        if (kind === 'remove') remove.push(name);
        else if (kind === 'add') add.push(`${name} :n${n}`);
        else if (kind === 'set') set.push(`${name} = :n${n}`);
        else set.push(`${name} = if_not_exists(${name}, :n0) + :n${n}`);
        if (kind === 'remove') delete model[name];
        else model[name] = n + (kind === 'set' ? 0 : (numbers[name] ?? 0));
      }
      const sections = Object.entries({ set, add, remove }).filter(([, each]) => each.length > 0);
      const text = sections.map(([name, each]) => `${name} ${each.join(', ')}`).join(' ');
      const update = new Expressions(noNames, numberValues).update(text);
      const change = { kind: 'update', key: new Map(), update, values: numberValues } as const;
      const outcome = evaluateChange(change, itemOf(numbers));
      expect(outcome.kind === 'changed' && attributesToJson(outcome.item!)).toEqual(
        attributesToJson(itemOf(model)),
      );
      const leaderDecision = prepareChange(encodeChange(change), '').decision(
        encodeStoredItem(itemOf(numbers)),
        1,
        () => 0,
      );
      expect(attributesToJson(decodeStoredItem(leaderDecision!.value!))).toEqual(
        attributesToJson(itemOf(model)),
      );
    },
  );

  const values = parseAttributeMap({
    ':v': { S: 'v' },
    ':l': { L: [{ S: 'x' }] },
    ':s': { SS: ['q'] },
  });
  const before = {
    l: { L: [{ S: '0' }, { S: '1' }, { S: '2' }] },
    m: { M: { __proto__x: { S: 'p' }, s: { SS: ['q', 'r'] } } },
  };
  it.each([
    ['REMOVE l[0] SET l[9] = :v, l[2] = :v', { l: { L: [{ S: '1' }, { S: 'v' }, { S: 'v' }] } }],
    ['SET l = list_append(l, :l)', { l: { L: [...before.l.L, { S: 'x' }] } }],
    ['DELETE m.s :s', { m: { M: { __proto__x: { S: 'p' }, s: { SS: ['r'] } } } }],
    ['REMOVE nowhere', {}],
  ])('applies %s without modifying the original item', (text, changedAttributes) => {
    const update = new Expressions(noNames, values).update(text);
    const item = parseAttributeMap(before);
    const outcome = evaluateChange({ kind: 'update', key: new Map(), update, values }, item);
    expect(outcome.kind === 'changed' && attributesToJson(outcome.item!)).toEqual({
      ...before,
      ...changedAttributes,
    });
    expect(attributesToJson(item)).toEqual(before);
  });

  it('tolerates a missing path if an earlier leader has already applied the update', () => {
    const update = new Expressions(noNames, values).update('DELETE nowhere.s :s');
    const [change, item] = [
      { kind: 'update', key: new Map(), update, values } as const,
      itemOf({}),
    ];
    expect(() => evaluateChange(change, item)).toThrow('invalid for update');
    expect(evaluateChange(change, item, { isDone: true })).toEqual({ kind: 'changed', item });
  });
});

describe('an invalid expression', () => {
  const nestedCondition = (depth: number): string =>
    `${'NOT ('.repeat(depth)}a = :n1${')'.repeat(depth)}`;
  it.each([
    ['a = ', 'Syntax error; token: "<EOF>", near: "="'],
    ['a', 'Syntax error; token: "<EOF>", near: "a"'],
    ['a ! :n1', 'Syntax error; token: "!", near: "a ! :n1"'],
    ['a = :n1 b', 'Syntax error; token: "b", near: ":n1 b"'],
    ['((a = :n1))', 'The expression has redundant parentheses;'],
    ['status = :n1', 'Attribute name is a reserved keyword; reserved keyword: status'],
    ['a = :none', 'attribute value: :none'],
    ['#none = :n1', 'attribute name: #none'],
    ['a = a', 'The first operand must be distinct'],
    ['a BETWEEN :n2 AND :n1', 'upper bound to be greater than or equal to lower bound'],
    ['begins_with(a, :n1)', 'operator or function: begins_with, operand type: N'],
    ['other(a)', 'Invalid function name; function: other'],
    [nestedCondition(400), 'too many operators; operator count: 301'],
    [nestedCondition(4_000), 'Expression size has exceeded the maximum allowed size'],
  ])("is rejected with DynamoDB's message: %s", (text, message) => {
    const parse = (): unknown =>
      new Expressions(noNames, numberValues).condition('FilterExpression', text);
    expect(parse).toThrow(`Invalid FilterExpression: `);
    expect(parse).toThrow(message);
  });

  it('is accepted if it is nested just within the limit', () => {
    const parsed = new Expressions(noNames, numberValues).condition(
      'FilterExpression',
      nestedCondition(298),
    );
    expect(evaluateCondition(parsed, { item: itemOf({ a: 1 }), values: numberValues })).toBe(true);
  });
});

it.each(['{"put":5}', '{"put":{}}', '{"values":1}', 'null'])(
  'rejects %s as an encoded change',
  (text) => {
    expect(() => prepareChange(text, '')).toThrow();
  },
);
