/**
 * The types of a spec's constants: of the values that a cfg gives them, and of the operators it
 * puts in their place.
 */
import type { Cfg, CfgConstant } from '../spec/cfg.ts';
import type { SpecSyntax } from '../spec/syntax.ts';
import { ValueTable } from '../value/table.ts';
import { isModelValue, type TlaValue } from '../value/value.ts';
import { emptyScope, ExpressionTypes } from './expressionType.ts';
import {
  generalised,
  type TlaType,
  unknownType,
  booleanType,
  integerType,
  joinAll,
  modelType,
  type SetType,
  stringType,
} from './tlaType.ts';

/** The type of a constant, or of an operator that the cfg overrides; undefined for other names. */
type Given = (name: string) => TlaType | undefined;

export function givenTypes(syntax: SpecSyntax, cfg: Cfg): Given {
  const table = new ValueTable();
  const rows = new Map(cfg.constants.map((each) => [each.name, each]));
  const known = new Map<string, TlaType>();
  const given: Given = (name) => {
    const row = rows.get(name);
    if (row === undefined) return undefined;
    const old = known.get(name);
    if (old) return old;
    known.set(name, unknownType(`the cfg gives ${name} a value that depends on itself`));
    const type = row.kind === '=' ? written(table, row) : replaced(syntax, row, given);
    known.set(name, type);
    return type;
  };
  return given;
}

function written(table: ValueTable, { name, value }: CfgConstant): TlaType {
  try {
    return valueType(table.value(table.parse(value)));
  } catch {
    return unknownType(`the cfg gives ${name} a value that cannot be read: ${value}`);
  }
}

function replaced(syntax: SpecSyntax, { name, value }: CfgConstant, given: Given): TlaType {
  const definition = syntax.named(value);
  if (!definition?.body) return unknownType(`the cfg substitutes ${value} for ${name}`);
  return generalised(new ExpressionTypes(syntax, given).of(definition.body, emptyScope));
}

/**
 * The type of a value, for constants that a cfg gives. Strings and numbers are taken as some of
 * many: another cfg gives others.
 */

function valueType(value: TlaValue): TlaType {
  if (typeof value === 'boolean') return booleanType;
  if (typeof value === 'string') return stringType;
  if (typeof value === 'number' || typeof value === 'bigint') return integerType;
  if (isModelValue(value)) return modelType;
  if (value instanceof Set) return setType([...(value as ReadonlySet<TlaValue>)]);
  if (value instanceof Map) {
    const entries = [...(value as ReadonlyMap<TlaValue, TlaValue>)];
    const domain = setType(entries.map(([key]) => key));
    return { kind: 'function', domain, range: joinAll(entries.map(([, v]) => valueType(v))) };
  }
  if (Array.isArray(value)) {
    return { kind: 'tuple', parts: (value as readonly TlaValue[]).map(valueType) };
  }
  const fields = Object.entries(value as Readonly<Record<string, TlaValue>>);
  const typed = fields.map(([name, each]) => [name, valueType(each)] as const);
  return { kind: 'record', fields: Object.fromEntries(typed) };
}

function setType(elements: readonly TlaValue[]): SetType {
  const of = joinAll(elements.map(valueType));
  if (of.kind !== 'integer') return { kind: 'set', of };
  const oneTo = elements.every(
    (each) => typeof each === 'number' && each >= 1 && each <= elements.length,
  );
  return { kind: 'set', of, oneTo };
}
