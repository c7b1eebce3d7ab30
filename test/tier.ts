/** `BISIM_LONG=1` selects the long tier: the same tests with more seeds, rounds and data. */
export const isLong: boolean = process.env['BISIM_LONG'] === '1';

/** The seed of generated inputs. Only the long tier draws a new one, so that CI never fails by chance. */
export const seedOfTier: number = isLong ? Date.now() & 0x7fffffff : 1_234_567_890;

/** Shrinks a count that would take hours by `BISIM_SCALE`, so that a nightly job can finish. */
export const scaled = (count: number): number =>
  Math.ceil(count * Number(process.env['BISIM_SCALE'] ?? 1));

/** The options of a row in a table of cases, of which the gate runs only some. */
export const deferredIf = (isDeferred = false): { tags: string[] } => ({
  tags: isDeferred ? ['full'] : [],
});
