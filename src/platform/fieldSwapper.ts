/**
 * Translates between the field names of a value in memory and those that a released JSON format
 * fixes. The two names of a field are swapped, so one function converts in both directions, and
 * untrusted input cannot set a field by its name in memory.
 *
 * Invariant: The order of the fields is kept, because some records are compared as text.
 */

/** Converts an object, or each object of a list. Any other value is returned as it is. */
export type FieldSwapper = (value: unknown) => unknown;

type ByField<T> = Readonly<Record<string, T>>;

/**
 * `encodedNames` has the fields whose names differ, and `nested` the swappers for the values of
 * fields. Both are keyed by the name in memory.
 */
export function fieldSwapper(
  encodedNames: ByField<string>,
  nested: ByField<FieldSwapper> = {},
): FieldSwapper {
  const otherNames = new Map<string, string>();
  const swappers = new Map(Object.entries(nested));
  for (const [name, encodedName] of Object.entries(encodedNames)) {
    otherNames.set(name, encodedName).set(encodedName, name);
    if (nested[name] !== undefined) swappers.set(encodedName, nested[name]);
  }
  const swapFields = (value: unknown): unknown => {
    if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
    const swapped: Record<string, unknown> = {};
    for (const name in value) {
      // `JSON.parse` can create this field, and assigning it would replace the prototype.
      if (name === '__proto__') continue;
      const field = (value as ByField<unknown>)[name];
      const swapNested = swappers.get(name);
      swapped[otherNames.get(name) ?? name] = swapNested ? swapNested(field) : field;
    }
    return swapped;
  };
  return (value) => (Array.isArray(value) ? value.map(swapFields) : swapFields(value));
}
