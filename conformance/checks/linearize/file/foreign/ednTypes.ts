/**
 * Finds a read in EDN that returned another type than was written, such as `"a"` for `:a`. The two
 * are one value to Bisim, but Knossos rejects such a read, so a gap names it.
 *
 * Keys are no values, and a number that the store computes was not written.
 */
import { isCallWord } from './eventKinds.ts';
import { canonicalOperation } from './fieldNames.ts';

/** The spelling of a scalar, and what its place in a record says about it. */
export interface Word {
  text: string;
  /** Without a role, the record decides. The `head` of a pair is a key, or else half of a value. */
  role: 'key' | 'head' | 'written' | 'result' | undefined;
}

const readOperations: readonly unknown[] = ['get', 'read', 'dequeue', 'pop', 'drain'];
const arithmeticOperations: readonly unknown[] = [
  'add',
  'increment',
  'decrement',
  'deposit',
  'transfer',
];

const stepRoles: ReadonlyMap<string, Word['role']> = new Map([
  ['r', 'result'],
  ['read', 'result'],
  ['w', 'written'],
  ['write', 'written'],
  ['append', 'written'],
]);

/** The role of the member at `index` of a collection in a client's value. */
export function roleOfMember(
  bracket: string,
  members: readonly unknown[],
  index: number,
): Word['role'] {
  if (bracket === '{') return index % 2 === 0 ? 'key' : undefined;
  if (bracket === '#{') return undefined;
  const stepRole = members.length === 3 ? stepRoles.get(members[0] as string) : undefined;
  if (stepRole !== undefined) return index === 2 ? stepRole : 'key';
  const isHead = members.length === 2 && index === 0 && typeof members[0] !== 'object';
  return isHead ? 'head' : undefined;
}

/** The type of a scalar, from its spelling. */
function typeOf(word: string): string {
  if (/^[-+]?\d/.test(word)) return /^[-+]?(?:\d+|0x[\da-f]+)N?$/i.test(word) ? 'integer' : 'real';
  if (word[0] === '#') return word.split(' ', 1)[0]!;
  return /^[:"\\]/.test(word) ? word[0]! : 'symbol';
}

export class TypedWords {
  readonly #written = { values: new Set<string>(), heads: new Set<string>() };
  readonly #returned = { values: new Set<string>(), heads: new Set<string>() };
  readonly #keys = new Set<string>();
  #hasArithmetic = false;

  note(record: Readonly<Record<string, unknown>>, words: readonly Word[]): void {
    const { process, type, kind = type, status, f, op: name = f } = record;
    if (process === 'nemesis') return;
    const op = typeof name === 'string' ? canonicalOperation(name.toLowerCase()) : undefined;
    this.#hasArithmetic ||= arithmeticOperations.includes(op);
    const isCall = isCallWord(kind);
    // A response need not name its operation.
    const isRead = readOperations.includes(op) || (op === undefined && !isCall);
    const hasFailed = [kind, status].some((each) => each === 'fail' || each === 'info');
    const hasResult = !isCall && !hasFailed && (isRead || op === 'txn');
    const isCount = op === 'size' || op === 'empty';
    for (const { text, role } of words) {
      if (role === 'key' || role === 'head') this.#keys.add(text);
      if (role === 'key' || isCount) continue;
      const part = role === 'head' ? 'heads' : 'values';
      const isWritten = role === 'written' || (role !== 'result' && !isRead);
      if (isWritten) this.#written[part].add(text);
      else if (hasResult) this.#returned[part].add(text);
    }
  }

  /** Each of `groups` lists the spellings of one value. */
  findRetyped(
    groups: readonly string[][],
  ): { readonly returned: string; readonly written: string } | undefined {
    const sumTypes = this.#typesOfSums();
    const { values, heads } = this.#written;
    for (const texts of groups) {
      const writtenValues = texts.filter((text) => values.has(text));
      const writtenAnywhere = texts.filter((text) => values.has(text) || heads.has(text));
      for (const returned of texts) {
        const isValue = this.#returned.values.has(returned);
        if (!isValue && !this.#returned.heads.has(returned)) continue;
        const sources = isValue ? writtenValues : writtenAnywhere;
        const type = typeOf(returned);
        if (sumTypes.has(type) || sources.some((each) => typeOf(each) === type)) continue;
        if (sources[0] !== undefined) return { returned, written: sources[0] };
      }
    }
    return undefined;
  }

  /** Finds spellings of several types that were all written, or were all keys. */
  findMixed(groups: readonly string[][]): string[] | undefined {
    const sumTypes = this.#typesOfSums();
    const written = (text: string): boolean =>
      this.#written.values.has(text) && !sumTypes.has(typeOf(text));
    return groups
      .flatMap((texts) => [texts.filter(written), texts.filter((text) => this.#keys.has(text))])
      .find((texts) => new Set(texts.map(typeOf)).size > 1);
  }

  /** The sum of 0.5 and 0.5 is 1.0, even if another client adds 1. */
  #typesOfSums(): ReadonlySet<string> {
    const types = this.#hasArithmetic ? [...this.#written.values].map(typeOf) : [];
    return new Set(types.filter((type) => type === 'integer' || type === 'real'));
  }
}
