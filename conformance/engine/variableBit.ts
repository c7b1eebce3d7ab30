// Sets of variables as the bits of an integer.

/** All variables beyond the first so many share the last bit. */
const lastBit = 30;

export const variableBit = (index: number | undefined): number =>
  index === undefined ? 0 : 1 << Math.min(index, lastBit);

/** Set for an expression that observes the search or has an effect. */
export const volatileBit = 1 << 31;
