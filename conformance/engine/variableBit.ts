// Represents sets of state variables as bit masks.

/** All variables from this index on share one bit. */
const lastBit = 30;

export const variableBit = (index: number | undefined): number =>
  index === undefined ? 0 : 1 << Math.min(index, lastBit);

/** Set for an expression that observes the search or has an effect. */
export const volatileBit = 1 << 31;
