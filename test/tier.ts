/** `BISIM_LONG=1` selects the long tier: the same tests with more seeds, rounds and data. */
export const isLong: boolean = process.env['BISIM_LONG'] === '1';

/** All of `rows` in the long tier, and otherwise the first and every `stride`th after it. */
export const rowsOfTier = <Row>(rows: readonly Row[], stride: number): readonly Row[] =>
  rows.filter((_, index) => isLong || index % stride === 0);
