/**
 * Writes the model's conditions, changes and projections in the API's three syntaxes: expressions,
 * the legacy parameters that preceded them, and PartiQL.
 */
import { TableName, toJson, valueToJson } from './items.ts';
import type { Json, Value } from './items.ts';
import type { Change, Comparison, Condition, Get, Query, Write } from './tableModel.ts';

interface Operands {
  name(name: string): string;
  value(name: string, value: Value): string;
}

const symbols: Readonly<Record<string, string>> = {
  EQ: '=',
  NE: '<>',
  LT: '<',
  LE: '<=',
  GT: '>',
  GE: '>=',
};

function comparisonText({ name, operator, values }: Comparison, operands: Operands): string {
  const path = operands.name(name);
  const texts = values.map((value) => operands.value(name, value));
  const isStatement = operands instanceof Statement;
  const exists = isStatement ? `${path} IS NOT MISSING` : `attribute_exists(${path})`;
  const forms: Readonly<Record<string, string>> = {
    NULL: isStatement ? `${path} IS MISSING` : `attribute_not_exists(${path})`,
    NOT_NULL: exists,
    BETWEEN: `${path} BETWEEN ${texts.join(' AND ')}`,
    IN: `${path} IN (${texts.join(', ')})`,
    BEGINS_WITH: `begins_with(${path}, ${texts[0]})`,
    CONTAINS: `contains(${path}, ${texts[0]})`,
    NOT_CONTAINS: `${exists} AND NOT contains(${path}, ${texts[0]})`,
  };
  return forms[operator] ?? `${path} ${symbols[operator]} ${texts[0]}`;
}

function conditionText({ comparisons, isAny, isNegated }: Condition, operands: Operands): string {
  const parts = comparisons.map((each) => comparisonText(each, operands));
  const text = parts.join(isAny === true ? ' OR ' : ' AND ');
  return isNegated === true ? `NOT (${text})` : text;
}

/** What a request says apart from its keys and flags. */
export interface Clauses {
  readonly keyCondition?: Condition | undefined;
  readonly condition?: Condition | undefined;
  readonly filter?: Condition | undefined;
  readonly changes?: readonly Change[] | undefined;
  readonly attributes?: readonly string[] | undefined;
}

class Placeholders implements Operands {
  readonly names: Record<string, string> = {};
  readonly values: Record<string, Json> = {};

  name(name: string): string {
    this.names[`#${name}`] = name;
    return `#${name}`;
  }

  value(name: string, value: Value): string {
    const placeholder = `:${Object.keys(this.values).length}`;
    this.values[placeholder] = valueToJson(name, value);
    return placeholder;
  }
}

function changeClause({ name, action, value }: Change, operands: Operands): [string, string] {
  const path = operands.name(name);
  if (value === undefined) return ['REMOVE', path];
  const oldOr = (initial: Value): string =>
    `if_not_exists(${path}, ${operands.value(name, initial)})`;
  if (action === 'PUT') return ['SET', `${path} = ${operands.value(name, value)}`];
  if (typeof value === 'number' && value < 0)
    return ['SET', `${path} = ${oldOr(0)} - ${operands.value(name, -value)}`];
  if (typeof value === 'object' && typeof value[0] === 'number')
    return ['SET', `${path} = list_append(${oldOr([])}, ${operands.value(name, value)})`];
  return [action, `${path} ${operands.value(name, value)}`];
}

function updateText(changes: readonly Change[], operands: Operands): string {
  const sections = new Map<string, string[]>();
  for (const [keyword, text] of changes.map((change) => changeClause(change, operands)))
    sections.set(keyword, [...(sections.get(keyword) ?? []), text]);
  return [...sections].map(([keyword, texts]) => `${keyword} ${texts.join(', ')}`).join(' ');
}

export function expressionFields(clauses: Clauses): Json {
  const { keyCondition, condition, filter, changes, attributes } = clauses;
  const operands = new Placeholders();
  const { names, values } = operands;
  const projection = attributes?.map((name) => operands.name(name)).join(', ');
  return {
    ...(keyCondition && { KeyConditionExpression: conditionText(keyCondition, operands) }),
    ...(condition && { ConditionExpression: conditionText(condition, operands) }),
    ...(filter && { FilterExpression: conditionText(filter, operands) }),
    ...(changes && { UpdateExpression: updateText(changes, operands) }),
    ...(projection && { ProjectionExpression: projection }),
    ...(Object.keys(names).length > 0 && { ExpressionAttributeNames: names }),
    ...(Object.keys(values).length > 0 && { ExpressionAttributeValues: values }),
  };
}

function legacyComparison({ name, operator, values }: Comparison): Json {
  const AttributeValueList = values.map((value) => valueToJson(name, value));
  return { ComparisonOperator: operator, ...(values.length > 0 && { AttributeValueList }) };
}

/** `Expected` has a shorter form of two comparisons, which conditions on `v` use. */
function legacyExpectation(comparison: Comparison): Json {
  const { name, operator, values } = comparison;
  if (name === 'v' && operator === 'NULL') return { Exists: false };
  if (name !== 'v' || operator !== 'EQ') return legacyComparison(comparison);
  return { Exists: true, Value: valueToJson(name, values[0]!) };
}

const byName = <T extends { readonly name: string }>(all: readonly T[], to: (each: T) => Json) =>
  Object.fromEntries(all.map((each) => [each.name, to(each)]));

/** Legacy conditions cannot be negated. */
export function legacyFields(clauses: Clauses): Json {
  const { keyCondition, condition, filter, changes, attributes } = clauses;
  const { comparisons = [], isAny = false } = condition ?? filter ?? {};
  const filterName = keyCondition ? 'QueryFilter' : 'ScanFilter';
  const legacyChange = ({ name, action, value }: Change): Json => ({
    Action: action,
    ...(value !== undefined && { Value: valueToJson(name, value) }),
  });
  return {
    ...(keyCondition && { KeyConditions: byName(keyCondition.comparisons, legacyComparison) }),
    ...(condition && { Expected: byName(comparisons, legacyExpectation) }),
    ...(filter && { [filterName]: byName(comparisons, legacyComparison) }),
    ...(comparisons.length > 1 && { ConditionalOperator: isAny ? 'OR' : 'AND' }),
    ...(changes && { AttributeUpdates: byName(changes, legacyChange) }),
    ...(attributes && { AttributesToGet: attributes }),
  };
}

export const equals = (name: string, value: string | number): Comparison => ({
  name,
  operator: 'EQ',
  values: [value],
});

/** Parameters are positional, so the parts of a statement must be written from left to right. */
class Statement implements Operands {
  readonly parameters: Json[] = [];

  name(name: string): string {
    return `"${name}"`;
  }

  value(name: string, value: Value): string {
    this.parameters.push(valueToJson(name, value));
    return '?';
  }

  where(call: Write | Get | Query, condition: Condition | undefined): string {
    const range = call.kind === 'query' ? call.range : equals('s', call.s);
    const keys = conditionText({ comparisons: [equals('k', call.k), range ?? []].flat() }, this);
    return `WHERE ${keys}${condition ? ` AND (${conditionText(condition, this)})` : ''}`;
  }

  select(call: Get | Query): string {
    const columns = call.attributes?.map((name) => this.name(name)).join(', ') ?? '*';
    const order = call.kind === 'query' && call.isReverse === true ? ' ORDER BY "s" DESC' : '';
    return `SELECT ${columns} FROM "${TableName}" ${this.where(call, call.filter)}${order}`;
  }

  write(write: Write): string {
    const { kind, item, changes = [], condition, returnValues } = write;
    const table = this.name(TableName);
    if (item !== undefined) {
      const json = Object.entries(toJson(item));
      this.parameters.push(...json.map(([, value]) => value as Json));
      return `INSERT INTO ${table} VALUE {${json.map(([name]) => `'${name}': ?`).join(', ')}}`;
    }
    const sections = changes.map((change) => changeClause(change, this).join(' '));
    const where = this.where(write, condition);
    if (kind === 'check') return `EXISTS(SELECT * FROM ${table} ${where})`;
    const image = returnValues?.replace('UPDATED', 'MODIFIED').replace('_', ' ');
    const head = kind === 'update' ? ['UPDATE', table, ...sections] : ['DELETE FROM', table];
    return [...head, where, ...(image ? [`RETURNING ${image} *`] : [])].join(' ');
  }
}

export function statementFields(call: Write | Get | Query): Json {
  const statement = new Statement();
  const isSelect = call.kind === 'get' || call.kind === 'query';
  const text = isSelect ? statement.select(call) : statement.write(call);
  return { Statement: text, Parameters: statement.parameters };
}
