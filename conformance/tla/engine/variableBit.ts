// Represents sets of state variables as bit masks.

/** All variables from this index on share one bit. */
const lastBit = 30;

export const variableBit = (index: number | undefined): number =>
  index === undefined ? 0 : 1 << Math.min(index, lastBit);

/**
 * Set for an expression that reads the progress of the search (TLCGet) or has a side effect, so
 * that its value must not be reused.
 */
export const volatileBit = 1 << 31;
