/** Wildcard patterns in policies: `*` matches any sequence of characters, and `?` matches one. */

/** Backtracks only to the last `*`, whereas a regular expression could backtrack exponentially. */
export function matchesWildcard(text: string, pattern: string): boolean {
  let [at, star, resumeAt] = [0, -1, 0];
  for (let i = 0; i < text.length;) {
    if (pattern[at] === '*') [star, resumeAt, at] = [at, i, at + 1];
    else if (pattern[at] === '?' || pattern[at] === text[i]) [i, at] = [i + 1, at + 1];
    else if (star < 0) return false;
    else [resumeAt, i, at] = [resumeAt + 1, resumeAt + 1, star + 1];
  }
  while (pattern[at] === '*') at += 1;
  return at === pattern.length;
}
