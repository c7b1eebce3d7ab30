/** `bisim verify` adds the number of a run, counted from 1, to a multiple of this. */
const seedsPerBase = 1_000_000;

/** Consecutive seeds take turns through the choices. The first seed of `bisim verify` gets the first. */
export function choiceOfSeed<T>(choices: readonly T[], seed: number): T {
  return choices[((seed % seedsPerBase) + choices.length - 1) % choices.length]!;
}
