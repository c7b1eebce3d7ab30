// Strings and model values. They are interned, so `===` compares them.

import { hashText } from './hash.ts';

/** A string, or a model value of a cfg. */
export class Atom {
  /** The type tag: 0 for an atom. Sets have 1, and functions 2. */
  readonly form = 0;
  readonly hash: number;
  /**
   * The atom's column in the lookup table of conformance/tla/engine/value/keyIndexCache.ts, or 0 if it has
   * none.
   */
  column = 0;
  /** The atom's id in the numbering of conformance/tla/engine/memo/ that `memoOwner` identifies. */
  memoId = 0;
  memoOwner: object | undefined = undefined;
  /** The atom's id in the interning table that `owner` identifies, if it is in one. */
  id = -1;
  owner: object | undefined = undefined;

  constructor(
    readonly text: string,
    readonly isModel: boolean,
  ) {
    this.hash = hashText(isModel ? `${text} ` : text);
  }
}

const strings = new Map<string, Atom>();
const models = new Map<string, Atom>();

/**
 * This many strings are interned permanently. Later ones are held weakly, so that validating a
 * long-running process does not leak memory.
 */
const permanentMax = 10_000;

/** The weakly interned strings, which are collected when nothing else refers to them. */
const weakStrings = new Map<string, WeakRef<Atom>>();
const finalizer = new FinalizationRegistry<string>((text) => {
  // A new atom may have been interned for this text in the meantime.
  if (weakStrings.get(text)?.deref() === undefined) weakStrings.delete(text);
});

function internWeakly(text: string): Atom {
  const existing = weakStrings.get(text)?.deref();
  if (existing !== undefined) return existing;
  const atom = new Atom(text, false);
  weakStrings.set(text, new WeakRef(atom));
  finalizer.register(atom, text);
  return atom;
}

export function string(text: string): Atom {
  const existing = strings.get(text);
  if (existing !== undefined) return existing;
  if (strings.size >= permanentMax) return internWeakly(text);
  const atom = new Atom(text, false);
  strings.set(text, atom);
  return atom;
}

/** Model values are interned permanently, because a cfg has few of them. */
export function model(name: string): Atom {
  let atom = models.get(name);
  if (atom === undefined) models.set(name, (atom = new Atom(name, true)));
  return atom;
}
