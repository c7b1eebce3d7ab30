import type { View } from './rules.ts';

/** Finds the fields that have the same value in all views. A rule over such a field cannot fail. */
export class ConstantFields {
  /** The JSON of each field that has not varied yet. Most leave within the first run. */
  readonly #texts: Map<string, string>;

  constructor(first: View) {
    this.#texts = new Map(Object.keys(first).map((field) => [field, textOf(first, field)]));
  }

  get names(): ReadonlySet<string> {
    return new Set(this.#texts.keys());
  }

  observe(view: View): void {
    for (const [field, text] of this.#texts)
      if (textOf(view, field) !== text) this.#texts.delete(field);
  }
}

const textOf = (view: View, field: string): string => JSON.stringify(view[field] ?? null);
