/** Writes numbers and lists as parts of a sentence. */

/** Formats a number with commas between thousands, as TLC does. */
export function formatInteger(value: number): string {
  return String(value).replace(/\B(?=(\d{3})+$)/g, ',');
}

export function formatSeconds(value: number): string {
  return value < 100 ? value.toFixed(1) : String(Math.round(value));
}

/** A number with its noun, such as "1 model" or "1,200 models". */
export function counted(count: number, one: string, many = `${one}s`): string {
  return `${formatInteger(count)} ${count === 1 ? one : many}`;
}

export function listOf(names: readonly string[], max: number): string {
  const distinct = [...new Set(names)];
  const more = distinct.length > max ? ` and ${formatInteger(distinct.length - max)} more` : '';
  return `${distinct.slice(0, max).join(', ')}${more}`;
}
