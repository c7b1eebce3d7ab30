// Strings and model values, each of them once, so that `===` decides.

import { hashText } from './hash.ts';

/** A string, or a model value of a cfg. */
export class Atom {
  readonly form = 0;
  readonly hash: number;
  /** See keyPlaces.ts. */
  column = 0;

  constructor(
    readonly text: string,
    readonly isModel: boolean,
  ) {
    this.hash = hashText(isModel ? `${text} ` : text);
  }
}

const strings = new Map<string, Atom>();
const models = new Map<string, Atom>();

/** So many strings stay for good; of more each goes with its last use, so that a process can be judged for ever. */
const keptMax = 10_000;

/** Those that stay no longer than somebody has them. */
const passing = new Map<string, WeakRef<Atom>>();
const gone = new FinalizationRegistry<string>((text) => {
  // Another one may stand under its text by now.
  if (passing.get(text)?.deref() === undefined) passing.delete(text);
});

function passingAtom(text: string): Atom {
  const known = passing.get(text)?.deref();
  if (known !== undefined) return known;
  const atom = new Atom(text, false);
  passing.set(text, new WeakRef(atom));
  gone.register(atom, text);
  return atom;
}

export function string(text: string): Atom {
  const known = strings.get(text);
  if (known !== undefined) return known;
  if (strings.size >= keptMax) return passingAtom(text);
  const atom = new Atom(text, false);
  strings.set(text, atom);
  return atom;
}

/** A cfg has few. */
export function model(name: string): Atom {
  let atom = models.get(name);
  if (atom === undefined) models.set(name, (atom = new Atom(name, true)));
  return atom;
}
