/** `BISIM_LONG=1` selects the long tier: the same tests with more seeds, rounds and data. */
export const isLong: boolean = process.env['BISIM_LONG'] === '1';
