/**
 * The versions of triad that may run in one region: this one, and the last release. Formats cannot
 * tell releases apart, so the rule uses the version that a process reports of itself.
 *
 * Invariant: A process counts as too old only by its own answer, never because it gave none.
 */
import type { Program } from './formats.ts';

export const lastRelease: Program = { version: '0.6.0', reads: 7 };

/** Compares by semantic version precedence, in which a prerelease comes before its release. */
export function isLaterVersion(version: string, other: string): boolean {
  const partsOf = (text: string): readonly string[] => /^([^-+]*)-?([^+]*)/.exec(text)!.slice(1);
  const compare = (a = '', b = ''): number => a.localeCompare(b, 'en', { numeric: true });
  const [release, prerelease] = partsOf(version);
  const [otherRelease, otherPrerelease] = partsOf(other);
  if (release !== otherRelease) return compare(release, otherRelease) > 0;
  return otherPrerelease !== '' && (prerelease === '' || compare(prerelease, otherPrerelease) > 0);
}

/** The program that a `/health` page names, or undefined if it names none. */
export const programOf = (health: unknown): Program | undefined =>
  (health as { readonly program?: Program } | null)?.program;

export const tooOldRemedy: string =
  `Upgrade every process to ${lastRelease.version} first, ` +
  'or stop them all and then start this version';

/** Names a process that is older than the last release. One that reports no version is. */
export function describeIfTooOld(name: string, version: string | undefined): string | undefined {
  if (version !== undefined && !isLaterVersion(lastRelease.version, version)) return undefined;
  const runs = version === undefined ? 'a version that reports no number' : `version ${version}`;
  return `${name} runs ${runs}, which is older than ${lastRelease.version}`;
}

/** Explains why this version cannot run beside a process and what to do, or returns undefined. */
export function whyTooOld(name: string, version: string | undefined): string | undefined {
  const description = describeIfTooOld(name, version);
  return description && `${description}. ${tooOldRemedy}.`;
}
