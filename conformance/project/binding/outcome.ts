/**
 * Supports calls that can perform any of several spec actions, such as accepted or refused, found
 * or not found. All those actions are bound to one function, which returns the action that it
 * performed.
 */
const brand = Symbol.for('bisim.outcome');

/** Identifies the spec action that a call performed. Created by {@link outcome}. */
export interface Outcome {
  readonly [brand]: string;
}

/**
 * Return this from an action of a running binding when one call can perform any of several spec
 * actions, for example `outcome(accepted ? 'Accept' : 'Refuse')`.
 */
export const outcome = (action: string): Outcome => ({ [brand]: action });

/** Returns the action name if the value was created by `outcome`, and undefined otherwise. */
export function outcomeOf(result: unknown): string | undefined {
  if (typeof result !== 'object' || result === null) return undefined;
  return (result as Partial<Outcome>)[brand];
}
