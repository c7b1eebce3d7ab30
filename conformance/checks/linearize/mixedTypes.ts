/** The first values of a history suffice, because a recorder converts all of them alike. */
const valuesMax = 2_000;

/**
 * Notices a number that is also recorded as a string. The two are never equal, so that a failed
 * comparison, or a missing element, is legal for the wrong reason.
 */
export class MixedTypes {
  readonly #values = new Set<unknown>();
  #valuesLeft = valuesMax;

  note(value: unknown): void {
    if (this.#valuesLeft <= 0) return;
    const parts: readonly unknown[] = Array.isArray(value)
      ? value.slice(0, this.#valuesLeft)
      : [value];
    this.#valuesLeft -= parts.length;
    for (const part of parts) this.#values.add(part);
  }

  example(): number | undefined {
    return [...this.#values].find(
      (value): value is number => typeof value === 'number' && this.#values.has(String(value)),
    );
  }
}
