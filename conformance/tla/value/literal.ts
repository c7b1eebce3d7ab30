/** Converts between values and the text that stands for them in a cfg or in a generated module. */
import { unlessThrown } from '../../base/errors/attempt.ts';
import { canonicalText, ValueTable } from './table.ts';
import { entriesOf, isModelValue, type TlaValue } from './value.ts';
import { ValueError } from './valueError.ts';

/** Undefined unless the text is a value as TLC prints it. Every name in it is a model value. */
export function parseLiteral(text: string): TlaValue | undefined {
  const table = new ValueTable();
  return unlessThrown(ValueError, () => table.value(table.parse(text)));
}

/** Whether TLC reads the value in a cfg, which has no functions, minus signs or escape sequences. */
export function fitsCfg(value: TlaValue): boolean {
  if (value instanceof Set) return [...(value as ReadonlySet<TlaValue>)].every(fitsCfg);
  if (typeof value === 'object') return isModelValue(value);
  return !/^-|\\/.test(canonicalText(value));
}

/** How a module writes the parts of a value that need a declaration or an import. */
export interface Spelling {
  readonly negative: (magnitude: number) => string;
  readonly modelValue: (name: string) => string;
  readonly string: (quoted: string) => string;
}

/** A word in capitals may be reserved, and `WF_` starts a fairness condition. */
const isFieldName = (key: TlaValue): key is string =>
  typeof key === 'string' && /^(?![WS]F_|[A-Z]{2,}$)[A-Za-z]\w*$/.test(key);

/** Uses only built-in operators, because a spec may define its own `:>` or lack it. */
export function valueExpression(value: TlaValue, spelling: Spelling, depth = 1): string {
  const textOf = (part: TlaValue): string => valueExpression(part, spelling, depth + 1);
  const list = (parts: Iterable<TlaValue>): string => [...parts].map(textOf).join(', ');
  if (isModelValue(value)) return spelling.modelValue(value.name);
  if (typeof value === 'string') return spelling.string(canonicalText(value));
  if (typeof value === 'number' && value < 0) return spelling.negative(-value);
  if (typeof value !== 'object') return canonicalText(value);
  if (value instanceof Set) return `{${list(value as ReadonlySet<TlaValue>)}}`;
  if (Array.isArray(value)) return `<<${list(value as readonly TlaValue[])}>>`;
  const entries = entriesOf(value)!;
  const keys = entries.map(([key]) => key);
  if (keys.every(isFieldName))
    return `[${keys.map((name, i) => `${name} |-> ${textOf(entries[i]![1])}`).join(', ')}]`;
  const bound = `bisimKey${depth}`;
  const arms = entries.map(([key, each]) => `${bound} = ${textOf(key)} -> ${textOf(each)}`);
  return `[${bound} \\in {${list(keys)}} |-> CASE ${arms.join(' [] ')}]`;
}
