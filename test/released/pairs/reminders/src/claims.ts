export class Claims {
  readonly #keys = new Set<string>();

  async has(key: string): Promise<boolean> {
    return this.#keys.has(key);
  }

  async add(key: string): Promise<boolean> {
    const isNew = !this.#keys.has(key);
    this.#keys.add(key);
    return isNew;
  }
}
