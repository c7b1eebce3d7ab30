/**
 * Converts between DynamoDB's JSON and plain values. The SDK's converters are a separate package,
 * which users may lack, and work on decoded binary values.
 */
import type { Json } from '../../api/errors.ts';

const mapValues = (record: object, convert: (value: unknown, name: string) => unknown): Json =>
  Object.fromEntries(
    Object.entries(record)
      .filter(([, value]) => value !== undefined)
      .map(([name, value]) => [name, convert(value, name)]),
  );

export const fromPlainItem = (item: object): Json => mapValues(item, fromPlain);

/** A value that DynamoDB cannot store gets no type, which the API rejects. */
function fromPlain(value: unknown): Json {
  if (value === null) return { NULL: true };
  if (typeof value === 'string') return { S: value };
  if (typeof value === 'boolean') return { BOOL: value };
  if (typeof value === 'number' || typeof value === 'bigint') return { N: String(value) };
  if (value instanceof Uint8Array) return { B: Buffer.from(value).toString('base64') };
  if (Array.isArray(value)) return { L: value.map(fromPlain) };
  if (value instanceof Set) {
    const members = [...value].map(fromPlain);
    const [type = 'S'] = Object.keys(members[0] ?? {});
    return { [`${type}S`]: members.map((member) => member[type]) };
  }
  if (value instanceof Map) return fromPlain(Object.fromEntries(value));
  return typeof value === 'object' && !(value instanceof Date) ? { M: fromPlainItem(value) } : {};
}

export const toPlainItem = (item: unknown): Json => mapValues(Object(item) as object, toPlain);

function toPlain(value: unknown): unknown {
  const [type = '', content] = Object.entries(Object(value) as Json)[0] ?? [];
  // A number that JavaScript would round stays text.
  if (type === 'N') return String(Number(content)) === content ? Number(content) : content;
  if (type === 'B') return Buffer.from(String(content), 'base64');
  if (type === 'NULL') return null;
  if (type === 'M') return toPlainItem(content);
  if (!Array.isArray(content)) return content;
  if (type === 'L') return content.map(toPlain);
  return new Set(content.map((member: unknown) => toPlain({ [type[0]!]: member })));
}

const itemField = /^(Items?|Keys?|Attributes|ExpressionAttributeValues|\w+(Start|Evaluated)Key)$/;

/** A request or a response with plain values, for reports. */
export function toPlainMessage(json: unknown, field = ''): unknown {
  // BatchGetItem lists its items by table.
  if (field === 'Responses' && !Array.isArray(json))
    return mapValues(json as Json, (items) => toPlainMessage(items, 'Items'));
  if (Array.isArray(json))
    return json.map((each) => toPlainMessage(each, field === 'Responses' ? '' : field));
  if (typeof json !== 'object' || json === null) return json;
  return itemField.test(field) ? toPlainItem(json) : mapValues(json, toPlainMessage);
}
