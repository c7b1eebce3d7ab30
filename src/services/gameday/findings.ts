/** What a game day found wrong. All of it is counted; the first ones of each check are told. */

/** What is checked, in the words of the report. */
export const checks = {
  lost: 'No acknowledged write is lost',
  answers: 'Clients receive no incorrect response',
  books: 'Every balance matches its receipts',
  items: "Every stored item decodes and has its table's key attributes",
  places: 'Every item is stored under its key, in the group that owns it',
  indexes: 'Every index matches its table',
  copies: 'Replicas match each other and a copy rebuilt from the archive',
  processes: 'No process exits unexpectedly',
} as const;

export type Check = keyof typeof checks;

export interface CheckResult {
  readonly check: Check;
  /** How many things were looked at. */
  readonly looked: number;
  readonly failed: number;
  readonly examples: readonly string[];
}

const examplesMax = 10;
const exampleLengthMax = 400;

export class Findings {
  readonly #all = new Map(
    (Object.keys(checks) as Check[]).map((check) => {
      return [check, { check, looked: 0, failed: 0, examples: [] as string[] }];
    }),
  );

  /** One thing was looked at. `fault`: what is wrong with it, if anything. */
  note(check: Check, fault?: string): void {
    const result = this.#all.get(check)!;
    result.looked += 1;
    if (fault === undefined) return;
    result.failed += 1;
    if (result.examples.length < examplesMax)
      result.examples.push(fault.slice(0, exampleLengthMax));
  }

  expect(check: Check, holds: boolean, fault: () => string): void {
    this.note(check, holds ? undefined : fault());
  }

  get results(): readonly CheckResult[] {
    return [...this.#all.values()];
  }

  get failed(): number {
    return this.results.reduce((sum, { failed }) => sum + failed, 0);
  }
}
