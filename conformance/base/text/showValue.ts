/**
 * Formats a value briefly for messages. A long value is shortened in the middle, because values
 * usually differ at the end.
 */
export function showValue(value: unknown): string {
  if (value === undefined) return 'null';
  const text = typeof value === 'string' ? JSON.stringify(value) : formatFull(value);
  if (text.length <= 80) return text;
  return `${text.slice(0, 30)}…${text.slice(-30)} (${text.length} characters)`;
}

function formatFull(value: unknown): string {
  if (typeof value === 'bigint') return String(value);
  if (value instanceof Set) return `{${[...value].map(showValue).join(', ')}}`;
  if (value instanceof Map) {
    return `(${[...value].map(([k, v]) => `${showValue(k)} -> ${showValue(v)}`).join(', ')})`;
  }
  if (Array.isArray(value)) return `[${value.map(showValue).join(', ')}]`;
  if (typeof value === 'object' && value !== null) {
    const prototype: unknown = Object.getPrototypeOf(value);
    if (prototype !== null && prototype !== Object.prototype) {
      const name: unknown = (value as { name?: unknown }).name;
      return typeof name === 'string' ? name : String(value);
    }
    const digits: unknown = (value as { '#bigint'?: unknown })['#bigint'];
    if (typeof digits === 'string') return digits;
    const parts = Object.entries(value).map(([k, v]) => `${k}: ${showValue(v)}`);
    return `{${parts.join(', ')}}`;
  }
  return String(value);
}
