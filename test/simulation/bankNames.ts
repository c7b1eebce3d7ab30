/**
 * Records the outcomes of the bank's renames. A name can be claimed only while it is free and
 * released only while it is held, so claims and releases alternate for each user and name.
 *
 * Invariant: At the end, a user holds a name exactly if there was one more claim than there were
 * releases.
 */
import type { Status } from '../../conformance/history.ts';

export interface Rename {
  readonly user: string;
  readonly name: string;
  /** False if the user releases the name. */
  readonly isClaim: boolean;
}

/** Maps each user that has a name to that name, and the name to its user. */
export type Partners = ReadonlyMap<string, string>;

export class Renames {
  readonly #told: (Rename & { readonly status: Status })[] = [];

  note(rename: Rename, status: Status): void {
    this.#told.push({ ...rename, status });
  }

  /**
   * Call after all renames have ended. Returns a discrepancy, or undefined if the renames explain
   * whether the user holds the name.
   */
  unexplained(user: string, name: string, partners: Partners): string | undefined {
    const own = this.#told.filter((each) => each.user === user && each.name === name);
    const count = (isClaim: boolean, status: Status): number =>
      own.filter((each) => each.isClaim === isClaim && each.status === status).length;
    const [claims, openClaims] = [count(true, 'ok'), count(true, 'info')];
    const [giveUps, openGiveUps] = [count(false, 'ok'), count(false, 'info')];
    const isHeld = partners.get(user) === name;
    const missingClaims = Number(isHeld) - (claims - giveUps);
    if (missingClaims <= openClaims && -missingClaims <= openGiveUps) return undefined;
    return (
      `${user} ${isHeld ? 'has' : 'does not have'} ${name}, which was claimed ${claims} times and released ` +
      `${giveUps} times; ${openClaims} more claims and ${openGiveUps} more releases are in doubt`
    );
  }
}
