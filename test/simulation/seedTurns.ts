/** Bisim numbers the seeds of a harness from 1 in each million. */
export const seedsPerSet = 1_000_000;

/** Consecutive seeds take turns through the choices. The first seed of `bisim verify` gets the first. */
export function choiceOfSeed<T>(choices: readonly T[], seed: number): T {
  return choices[((seed % seedsPerSet) + choices.length - 1) % choices.length]!;
}
