/** Longer words are not names, and comparing them takes quadratic time. */
const nameLengthMax = 64;

/**
 * The name of which `word` is most likely a misspelling, if any is close. A difference of case
 * costs nothing, and a word of one or two characters must match otherwise.
 */
export function closestName(word: string, names: Iterable<string>): string | undefined {
  if (word.length > nameLengthMax) return undefined;
  let limit = word.length < 3 ? 0 : word.length < 7 ? 1 : 2;
  let closest: string | undefined;
  for (const name of names) {
    if (name === word || Math.abs(name.length - word.length) > limit) continue;
    const distance = editDistance(word.toLowerCase(), name.toLowerCase());
    if (distance <= limit) [closest, limit] = [name, distance - 1];
  }
  return closest;
}

/** What `lastClient` and `last_client` have in common. */
export const spellingOf = (name: string): string => name.replaceAll(/[_-]/g, '').toLowerCase();

/**
 * Whether `name` is one of `known` but for its style or one slip, as `Result` and `reslt` are
 * `result`. This is stricter than `closestName`, since it decides verdicts: a short word or another
 * first letter makes another word, as in `env` and `end`, or `lock` and `clock`.
 */
export function isSpeltLike(name: string, known: readonly string[]): boolean {
  const word = spellingOf(name);
  return known.map(spellingOf).some((other) => {
    if (word === other) return true;
    if (Math.min(word.length, other.length) < 4 || word[0] !== other[0]) return false;
    return Math.abs(word.length - other.length) <= 1 && editDistance(word, other) <= 1;
  });
}

/** Whether `name` or one of its words is spelt like one of `known`, as `resultOf` is for `result`. */
export function resemblesAny(name: string, known: readonly string[]): boolean {
  const words = [name, ...name.split(/[\W_]+|(?=[A-Z])/)];
  return words.some((word) => isSpeltLike(word, known));
}

/** The `count` names that are most like `word`, however far they are from it. */
export function nearNames(word: string, names: readonly string[], count = 3): string[] {
  const text = word.slice(0, nameLengthMax).toLowerCase();
  const parts = text.split(/\W+/).filter((part) => part.length > 2);
  // A shared word outweighs any number of edits, so that reordered words are found.
  const score = (name: string): number =>
    editDistance(text, name.toLowerCase()) -
    nameLengthMax * parts.filter((part) => name.toLowerCase().includes(part)).length;
  const misspelt = closestName(word, names);
  const ranked = names.toSorted((a, b) => score(a) - score(b));
  return [...new Set(misspelt === undefined ? ranked : [misspelt, ...ranked])].slice(0, count);
}

/** The optimal string alignment distance, in which swapping two neighbours is one edit. */
function editDistance(a: string, b: string): number {
  const rows = [Array.from({ length: b.length + 1 }, (_, j) => j)];
  for (let i = 1; i <= a.length; i++) {
    const [above, row] = [rows[i - 1]!, [i]];
    for (let j = 1; j <= b.length; j++) {
      const isSwap = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1];
      const replacement = above[j - 1]! + (a[i - 1] === b[j - 1] ? 0 : 1);
      const swap = isSwap ? rows[i - 2]![j - 2]! + 1 : Infinity;
      row.push(Math.min(above[j]! + 1, row[j - 1]! + 1, replacement, swap));
    }
    rows.push(row);
  }
  return rows[a.length]![b.length]!;
}
