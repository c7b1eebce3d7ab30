/**
 * Memoizes the decoding of one node. A model with many states usually has few different states of
 * a single node, and replay reads and freezes a node that it has already seen at no cost.
 *
 * Invariants:
 * - The key is everything that `decode` receives.
 * - Sharing a node shares only plain data, which replay freezes. A node for which `decode` creates
 *   anything else, such as an object with private fields, is decoded every time.
 */
import { partsOfPlainData } from '../../tla/value/frozen.ts';
import type { TlaValue } from '../../tla/value/value.ts';
import type { ModelState } from './binding.ts';

/** The cache is cleared when it has this many nodes. */
const nodesMax = 16_384;
/** The cache is switched off if this many consecutive misses came with fewer hits. */
const missesPerTrial = 4096;

/** Has one level for each variable, and the decoded nodes in its leaves. */
interface Trie<N> {
  /** Most tries have a single child, which then needs no Map. */
  firstKey: TlaValue | undefined;
  firstChild: Trie<N> | undefined;
  otherChildren: Map<TlaValue, Trie<N>> | undefined;
  node: N | undefined;
  /** Set if two calls of `decode` gave nodes that are not interchangeable. */
  isUnshared: boolean;
}

/** The last lookup of a name: each variable, its value at the name, and the trie before it. */
interface Path<N> {
  readonly functions: (TlaValue | undefined)[];
  readonly values: TlaValue[];
  readonly tries: Trie<N>[];
  /** The number of values that are valid. */
  length: number;
}

/**
 * Returns a function that decodes the node `name` of a model state, for use in a binding's
 * `decode`. `variables` are functions over the nodes, and `decode` receives their values at that
 * node. `context`, such as the constants, is passed on. Equal arguments give the same object.
 */
export function nodeDecoder<N, Name extends TlaValue = string, Context = void>(
  variables: readonly string[],
  decode: (values: ModelState, name: Name, context: Context) => N,
): (model: ModelState, name: Name, context: Context) => N {
  let cache = new NodeCache<N>(undefined);
  const decodeAgain = (model: ModelState, name: Name, context: Context): N => {
    const values: Record<string, TlaValue> = {};
    for (const variable of variables) values[variable] = valueAt(model, variable, name);
    return decode(values, name, context);
  };
  return (model, name, context) => {
    if (cache.context !== context) cache = new NodeCache(context);
    if (cache.isOff) return decodeAgain(model, name, context);
    const leaf = cache.leafOf(model, variables, name);
    if (leaf.node !== undefined) {
      cache.hitCount += 1;
      return leaf.node;
    }
    const node = decodeAgain(model, name, context);
    leaf.isUnshared ||= !areInterchangeable(node, decodeAgain(model, name, context));
    if (!leaf.isUnshared) leaf.node = node;
    cache.countMiss();
    return node;
  };
}

function newTrie<N>(): Trie<N> {
  return {
    firstKey: undefined,
    firstChild: undefined,
    otherChildren: undefined,
    node: undefined,
    isUnshared: false,
  };
}

function childOf<N>(trie: Trie<N>, key: TlaValue): Trie<N> {
  trie.firstKey ??= key;
  if (trie.firstKey === key) return (trie.firstChild ??= newTrie());
  const children = (trie.otherChildren ??= new Map<TlaValue, Trie<N>>());
  let child = children.get(key);
  if (child === undefined) children.set(key, (child = newTrie()));
  return child;
}

class NodeCache<N> {
  isOff = false;
  hitCount = 0;
  #missCount = 0;
  readonly #pathByName = new Map<TlaValue, Path<N>>();

  constructor(readonly context: unknown) {}

  leafOf(model: ModelState, variables: readonly string[], name: TlaValue): Trie<N> {
    let path = this.#pathByName.get(name);
    if (path === undefined)
      this.#pathByName.set(
        name,
        (path = { functions: [], values: [], tries: [newTrie()], length: 0 }),
      );
    const { functions, values, tries } = path;
    // Consecutive states agree on most values, so the walk starts at the first that differs.
    for (let i = 0; i < variables.length; i += 1) {
      const f = model[variables[i]!];
      const value =
        f !== undefined && f === functions[i] ? values[i]! : valueAt(model, variables[i]!, name);
      functions[i] = f;
      if (i < path.length && value === values[i]) continue;
      values[i] = value;
      tries[i + 1] = childOf(tries[i]!, value);
      path.length = i + 1;
    }
    return tries[variables.length]!;
  }

  countMiss(): void {
    this.#missCount += 1;
    if (this.#missCount % missesPerTrial !== 0) return;
    this.isOff = this.hitCount < missesPerTrial;
    if (this.isOff || this.#missCount % nodesMax === 0) this.#pathByName.clear();
    this.hitCount = 0;
  }
}

function valueAt(model: ModelState, variable: string, name: TlaValue): TlaValue {
  const f = model[variable];
  let value: TlaValue | undefined;
  if (f instanceof Map) value = (f as ReadonlyMap<TlaValue, TlaValue>).get(name);
  else if (typeof name === 'string') value = (f as ModelState | undefined)?.[name];
  else if (typeof name === 'number') value = (f as readonly TlaValue[] | undefined)?.[name - 1];
  if (value === undefined)
    throw new TypeError(`the variable ${variable} has no value for the node ${nameText(name)}`);
  return value;
}

function nameText(name: TlaValue): string {
  return typeof name === 'bigint' ? String(name) : JSON.stringify(name);
}

/** Whether two values differ only in being separate copies of plain data. */
function areInterchangeable(a: unknown, b: unknown, depth = 0): boolean {
  if (Object.is(a, b)) return true;
  const [partsOfA, partsOfB] = [partsOfPlainData(a), partsOfPlainData(b)];
  return (
    depth < 100 &&
    partsOfA !== undefined &&
    partsOfA.length === partsOfB?.length &&
    partsOfA.every((part, i) => areInterchangeable(part, partsOfB[i], depth + 1))
  );
}
