/** Formats aligned tables for text reports. */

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
