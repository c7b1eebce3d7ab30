/**
 * Code states that cannot be changed by the actions that get them: an action that writes to its
 * input throws at once, instead of corrupting the states after it.
 */

class SealError extends Error {
  override readonly name = 'SealError';
}

function refuse(): never {
  throw new SealError('the action mutated its input state; it must return a new one');
}

/** Makes `add`, `set`, `delete` and `clear` of one Set or Map throw. */
function closeCollection(collection: object): void {
  const property = { value: refuse, enumerable: false };
  for (const name of collection instanceof Set
    ? ['add', 'delete', 'clear']
    : ['set', 'delete', 'clear'])
    Object.defineProperty(collection, name, property);
}

/** Of objects that were met frozen: whether all below them is. States share most of their parts. */
const lookedInto = new WeakMap<object, boolean>();

/**
 * Freezes `state` all the way down, in place, also below what is frozen already; private fields of
 * classes are out of reach. Returns false where something cannot be frozen (typed arrays, dates): the
 * caller then compares with a second copy.
 */
export function seal(state: unknown, depth = 0): boolean {
  if (typeof state !== 'object' || state === null) return true;
  if (!Object.isFrozen(state)) return sealParts(state, depth);
  const known = lookedInto.get(state);
  if (known !== undefined) return known;
  // A cycle ends here.
  lookedInto.set(state, true);
  const whole = sealParts(state, depth);
  if (!whole) lookedInto.set(state, false);
  return whole;
}

function sealParts(state: object, depth: number): boolean {
  if (depth > 500) return false;
  // Matching writes to it, and changes nothing that counts.
  if (state instanceof RegExp) return true;
  if (ArrayBuffer.isView(state) || state instanceof ArrayBuffer || state instanceof Date)
    return false;
  if (state instanceof Set || state instanceof Map) return sealCollection(state, depth);
  Object.freeze(state);
  let whole = true;
  const fields = state as Record<string, unknown>;
  for (const name in fields) {
    const field = fields[name];
    if (typeof field === 'object' && field !== null) whole = seal(field, depth + 1) && whole;
  }
  return whole;
}

function sealCollection(state: Set<unknown> | Map<unknown, unknown>, depth: number): boolean {
  if (Object.isExtensible(state)) closeCollection(state);
  Object.freeze(state);
  // One that the code froze itself takes no refusing methods, and can still be written to.
  let whole = state.clear !== (state instanceof Set ? Set : Map).prototype.clear;
  for (const element of state.values()) whole = seal(element, depth + 1) && whole;
  if (state instanceof Map) for (const key of state.keys()) whole = seal(key, depth + 1) && whole;
  return whole;
}

const engineTexts =
  /read only property|object is not extensible|Cannot delete property|Cannot redefine property|which has only a getter/;

/** `mutated` if the error says that an action tried to write to its sealed input state. */
export function thrownKind(error: unknown): 'mutated' | 'threw' {
  const isWrite =
    error instanceof SealError ||
    (error instanceof Error && error.name === 'ValueError' && 'code' in error
      ? error.code === 'frozen'
      : error instanceof TypeError && engineTexts.test(error.message));
  return isWrite ? 'mutated' : 'threw';
}
