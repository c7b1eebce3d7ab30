/** Formats numbers and aligned tables for text reports. */

/** Formats a number with commas between thousands, as TLC does. */
export function formatInteger(value: number): string {
  return String(value).replace(/\B(?=(\d{3})+$)/g, ',');
}

export function formatSeconds(value: number): string {
  return value < 100 ? value.toFixed(1) : String(Math.round(value));
}

interface ColumnOptions {
  readonly indent?: string;
  /** The indexes of the columns to align right, as for numbers. */
  readonly rightAligned?: readonly number[];
}

/** Returns one line per row, with each column as wide as its widest cell. */
export function formatColumns(
  rows: readonly (readonly string[])[],
  { indent = '  ', rightAligned = [] }: ColumnOptions = {},
): string[] {
  const widths: number[] = [];
  for (const row of rows) {
    for (const [index, cell] of row.entries())
      widths[index] = Math.max(widths[index] ?? 0, cell.length);
  }
  return rows.map((row) => {
    const cells = row.map((cell, index) =>
      rightAligned.includes(index)
        ? cell.padStart(widths[index] ?? 0)
        : cell.padEnd(widths[index] ?? 0),
    );
    return (indent + cells.join('  ')).trimEnd();
  });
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
