/**
 * Mistakes that a user can make by accident, generated from the shape of an input, so that a new
 * field is sabotaged without a new row. A sabotaged project imports this module too.
 */
export interface Sabotage {
  /** `*` stands for all elements of an array, and `()` for the result of a function. */
  readonly path: readonly string[];
  readonly kind: 'omit' | 'rename' | 'stringify' | 'freeze' | 'never return' | 'throw' | 'set';
  readonly value?: unknown;
}

type Fields = Record<string, unknown>;
type Callable = (...args: unknown[]) => unknown;

const isFields = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype;

export const titleOf = ({ path, kind, value }: Sabotage): string =>
  `${kind} ${path.join('.')}${kind === 'set' ? ` to ${JSON.stringify(value)}` : ''}`;

/** `results` has a sample of what the function at each path returns, if its fields are to be sabotaged. */
export function sabotagesOf(input: unknown, results: Fields = {}): Sabotage[] {
  const found = new Map<string, Sabotage>();
  const add = (path: readonly string[], ...kinds: Sabotage['kind'][]): void => {
    for (const kind of kinds) found.set(titleOf({ path, kind }), { path, kind });
  };
  const visit = (value: unknown, path: readonly string[]): void => {
    if (Array.isArray(value)) for (const each of value) visit(each, [...path, '*']);
    else if (isFields(value)) {
      for (const [key, field] of Object.entries(value)) {
        add([...path, key], 'omit', 'rename');
        if (path.at(-1) === '()') add([...path, key], 'freeze');
        visit(field, [...path, key]);
      }
    } else if (typeof value === 'function') {
      add([...path, '()'], 'omit', 'stringify');
      add(path, 'never return', 'throw');
      const sample = results[path.join('.')];
      if (sample !== undefined) visit(sample, [...path, '()']);
    } else if (typeof value !== 'string' && value !== null) add(path, 'stringify');
  };
  visit(input, []);
  return [...found.values()];
}

interface JsonSchema {
  readonly type?: unknown;
  readonly enum?: readonly unknown[];
  readonly properties?: Readonly<Record<string, JsonSchema>>;
}

/** Sets each switch of the object at `path` to each of its values, whether or not the input has it. */
export function settingsOf(schema: object, path: readonly string[]): Sabotage[] {
  const { type, enum: choices, properties = {} } = schema as JsonSchema;
  const values = type === 'boolean' ? [true, false] : (choices ?? []);
  return [
    ...values.map((value): Sabotage => ({ path, kind: 'set', value })),
    ...Object.entries(properties).flatMap(([key, each]) => settingsOf(each, [...path, key])),
  ];
}

export function sabotaged<Input>(input: Input, sabotage: Sabotage | undefined): Input {
  if (sabotage === undefined) return input;
  const firstValues: unknown[] = [];
  const change = (value: unknown): unknown => {
    switch (sabotage.kind) {
      case 'omit':
      case 'rename':
        return undefined;
      case 'stringify':
        return JSON.stringify(value);
      case 'freeze':
        if (firstValues.length === 0) firstValues.push(structuredClone(value));
        return firstValues[0];
      case 'never return':
        return () => new Promise(() => {});
      case 'throw':
        return () => {
          throw new Error('connection refused');
        };
      case 'set':
        return sabotage.value;
    }
  };
  const apply = (value: unknown, [step, ...rest]: readonly string[]): unknown => {
    if (step === undefined) return change(value);
    if (step === '*') return Array.isArray(value) ? value.map((each) => apply(each, rest)) : value;
    if (step === '()') {
      return (...args: unknown[]) => {
        const result = (value as Callable)(...args);
        return result instanceof Promise
          ? result.then((awaited) => apply(awaited, rest))
          : apply(result, rest);
      };
    }
    const fields = value === undefined && sabotage.kind === 'set' ? {} : value;
    if (!isFields(fields) || (!(step in fields) && sabotage.kind !== 'set')) return value;
    const { [step]: field, ...others } = fields;
    if (rest.length === 0 && sabotage.kind === 'rename') return { ...others, [`${step}Of`]: field };
    const changed = apply(field, rest);
    return changed === undefined ? others : { ...fields, [step]: changed };
  };
  return apply(input, sabotage.path) as Input;
}
