/** The two things for which the code alone is searched. */
import { ClientHistory } from './clientHistory.ts';
import type { Goal, Visit } from './codeSearch.ts';

/** A bound that only the spec enforces violates nothing else, so the search continues past such a formula. */
const isTypeInvariant = (name: string): boolean => /type/i.test(name);

/** A violated invariant or action property. */
export class ViolatedProperty implements Goal {
  readonly wanted: Set<string>;
  readonly found: { readonly visit: Visit; readonly properties: readonly string[] }[] = [];

  constructor(names: readonly string[]) {
    this.wanted = new Set(names);
  }

  get isReached(): boolean {
    return this.wanted.size === 0;
  }

  consider(visit: Visit, violated: readonly string[]): void {
    if (violated.length === 0) return;
    this.found.push({ visit, properties: violated });
    const isOnlyTypes = violated.every(isTypeInvariant);
    for (const name of this.wanted)
      if (!isOnlyTypes || isTypeInvariant(name)) this.wanted.delete(name);
  }
}

/** A history that is not linearizable. */
export class ViolatedHistory implements Goal {
  readonly wanted: ReadonlySet<string> = new Set();
  readonly initialHistory = ClientHistory.empty();
  found: Visit | undefined;

  get isReached(): boolean {
    return this.found !== undefined;
  }

  consider(visit: Visit): void {
    if (visit.history!.isViolation) this.found ??= visit;
  }
}
