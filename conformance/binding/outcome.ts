/**
 * One call of a service that is several actions of the spec: accepted or refused, found or not. Both
 * actions are bound to one function, which says what the call came to.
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

/** Its name; undefined for any other answer. */
export function outcomeOf(answer: unknown): string | undefined {
  if (typeof answer !== 'object' || answer === null) return undefined;
  return (answer as Partial<Outcome>)[brand];
}
