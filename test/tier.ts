/** `BISIM_LONG=1` selects the long tier: the same tests with more seeds, rounds and data. */
export const isLong: boolean = process.env['BISIM_LONG'] === '1';

/** All of `rows` in the long tier, and otherwise the first and every `stride`th after it. */
export const rowsOfTier = <Row>(rows: readonly Row[], stride: number): readonly Row[] =>
  rows.filter((_, index) => isLong || index % stride === 0);

/** The seed of generated inputs. Only the long tier draws a new one, so that CI never fails by chance. */
export const seedOfTier: number = isLong ? Date.now() & 0x7fffffff : 1_234_567_890;
