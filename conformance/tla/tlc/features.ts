// The features that depend on the TLC version. The 1.7 series is the baseline, and the pre-release
// builds of 1.8, which are called rolling, add to it.
//
// Invariant: a feature is never requested from a version that would silently ignore it.

import type { Jar } from './jar.ts';

interface TlcFeatures {
  /** ALIAS in a cfg: an expression that a counterexample shows instead of the variables. */
  readonly alias: boolean;
  /** POSTCONDITION in a cfg: evaluated once the search has ended. */
  readonly postcondition: boolean;
}

/**
 * The Java system property that enables TLC 1.8's incomplete support of action composition (\cdot).
 * Specs that use the operator assume that it is set.
 */
export const compositionProperty = 'tlc2.tool.impl.Tool.cdot';

export function featuresOf({ rolling }: Pick<Jar, 'rolling'>): TlcFeatures {
  return { alias: rolling, postcondition: rolling };
}

/**
 * Whether several workers can check temporal properties without missing violations
 * (tlaplus/tlaplus#971). Release 2.19 has the fix; a pre-release (`rolling`) build with that number
 * may predate it.
 */
export function hasParallelLiveness({
  version,
  rolling,
}: Pick<Jar, 'version' | 'rolling'>): boolean {
  const [major = 0, minor = 0] = version.split('.').map(Number);
  return major > 2 || (major === 2 && minor >= (rolling ? 20 : 19));
}
