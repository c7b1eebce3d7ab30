/** The orders in which the tests after a search read its states. */

/** This many single states, from all levels, come before the scan of all states. */
const sampledStatesMax = 500;
const deepestStatesMax = 64;

/**
 * Lists the indexes below `count` in an order that spreads over all levels of a search, so that a
 * scan finds the kinds of states that occur only late without reading all earlier ones.
 */
export function* spreadIndexes(count: number): Generator<number> {
  let stride = Math.max(1, Math.round(count * 0.618));
  while (greatestCommonDivisor(stride, count) > 1) stride++;
  for (let i = 0, index = 0; i < count; i++, index = (index + stride) % count) yield index;
}

const greatestCommonDivisor = (a: number, b: number): number =>
  b === 0 ? a : greatestCommonDivisor(b, a % b);

/**
 * Lists every index below `count`, and a few of them twice, for a scan that ends at the first state
 * of some kind. The deepest states come early, because a rare kind is often one in which the
 * system has finished.
 */
export function* witnessOrder(count: number): Generator<number> {
  let samplesLeft = count > sampledStatesMax ? sampledStatesMax : 0;
  for (const index of spreadIndexes(count)) {
    if (samplesLeft-- === 0) break;
    yield index;
  }
  const deepStart = Math.max(0, count - deepestStatesMax);
  for (let index = deepStart; index < count; index++) yield index;
  // Neighbours in the order of the search differ little, so they are the fastest to read.
  for (let index = 0; index < deepStart; index++) yield index;
}
