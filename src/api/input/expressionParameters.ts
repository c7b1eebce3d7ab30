/**
 * Reads the conditions and projections of a request, from either expressions or the legacy
 * parameters that preceded them.
 *
 * Invariants:
 * - Placeholders without an expression are rejected.
 * - Both kinds of parameter are parsed into the same representation.
 */
import { Expressions } from '../../item/expressions/expressions.ts';
import type { Condition, Path } from '../../item/expressions/tree.ts';
import { valueOf } from '../../item/json.ts';
import { Refused } from '../../item/refused.ts';
import { attributesBytes, textBytes } from '../../item/size.ts';
import type { Attributes, Value } from '../../item/value.ts';
import { validation } from '../errors.ts';
import { variablesBytesMax, variablesTooLarge } from './limits.ts';
import { OlderParameters, refuseBoth } from './olderParameters.ts';
import type { Parameters } from './parameters.ts';

const placeholders = { ExpressionAttributeNames: /^#\w+$/, ExpressionAttributeValues: /^:\w+$/ };
/** In bytes, which equal characters because placeholders are ASCII. */
const placeholderMax = 255;

function entriesOf<T>(
  given: Parameters,
  name: keyof typeof placeholders,
  read: (json: unknown, key: string) => T,
): ReadonlyMap<string, T> {
  const json = given.object(name);
  if (json === undefined) return new Map();
  const entries = Object.entries(json);
  if (entries.length === 0) throw validation(`${name} must not be empty`);
  for (const [key] of entries) {
    if (!placeholders[name].test(key))
      throw validation(`${name} contains invalid key: Syntax error; key: "${key}"`);
    if (key.length > placeholderMax)
      throw validation(
        `${name} contains invalid key: The key is longer than ${placeholderMax} bytes; key: "${key}"`,
      );
  }
  return new Map(entries.map(([key, value]) => [key, read(value, key)]));
}

function nameIn(name: unknown, key: string): string {
  if (name !== '') return name as string;
  throw validation(
    `ExpressionAttributeNames contains invalid value: Empty attribute name for key ${key}`,
  );
}

function valueIn(json: unknown, key: string): Value {
  try {
    return valueOf(json);
  } catch (error) {
    if (!(error instanceof Refused)) throw error;
    throw new Refused(
      `ExpressionAttributeValues contains invalid value: ${error.message} for key ${key}`,
      { cause: error },
    );
  }
}

/**
 * Checks that the expression parameters are combined legally. `names` are the parameters that may
 * hold an expression. Call before parsing any of them.
 */
export function checkExpressions(given: Parameters, names: readonly string[]): void {
  refuseBoth([given], names);
  const isThere = names.some((name) => given.has(name));
  if (!isThere && given.has('ExpressionAttributeNames'))
    throw validation('ExpressionAttributeNames can only be specified when using expressions');
  const withValues = names.filter((name) => name !== 'ProjectionExpression');
  if (withValues.length === 0 || withValues.some((name) => given.has(name))) return;
  if (given.has('ExpressionAttributeValues'))
    throw validation(
      'ExpressionAttributeValues can only be specified when using expressions: ' +
        `${withValues.join(' and ')} ${withValues.length === 1 ? 'is' : 'are'} null`,
    );
}

function checkVariables(names: ReadonlyMap<string, string>, values: Attributes): void {
  let bytes = attributesBytes(values);
  for (const [key, name] of names) bytes += key.length + textBytes(name);
  if (bytes > variablesBytesMax) throw validation(`${variablesTooLarge}; size: ${bytes}`);
}

export interface GivenExpressions {
  readonly expressions: Expressions;
  readonly older: OlderParameters;
  /**
   * The values of both expressions and legacy parameters, by the names that parsed conditions and
   * updates use.
   */
  readonly values: Attributes;
}

export function expressionsOf(given: Parameters): GivenExpressions {
  const attributeNames = entriesOf(given, 'ExpressionAttributeNames', nameIn);
  const attributeValues = entriesOf(given, 'ExpressionAttributeValues', valueIn);
  checkVariables(attributeNames, attributeValues);
  const values = new Map(attributeValues);
  const keep = (value: Value): string => {
    // Cannot collide with a placeholder, which starts with a colon.
    const name = String(values.size);
    values.set(name, value);
    return name;
  };
  const expressions = new Expressions(attributeNames, attributeValues);
  return { expressions, older: new OlderParameters(given, keep), values };
}

/** Reads a condition from `parameter`, or else from the legacy parameter that it replaced. */
export function conditionIn(
  given: Parameters,
  { expressions, older }: GivenExpressions,
  [parameter, olderParameter]: readonly [string, string],
): Condition | undefined {
  const text = given.text(parameter);
  return text === undefined
    ? older.condition(olderParameter)
    : expressions.condition(parameter, text);
}

export function pathsIn(
  given: Parameters,
  { expressions, older }: GivenExpressions,
): readonly Path[] | undefined {
  const text = given.text('ProjectionExpression');
  return text === undefined ? older.paths() : expressions.projection(text);
}
