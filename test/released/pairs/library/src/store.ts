/** Each method is one atomic request. */
export class Store {
  readonly rows: Record<string, string> = {};

  async get(key: string): Promise<string | undefined> {
    return this.rows[key];
  }

  async put(key: string, value: string): Promise<void> {
    this.rows[key] = value;
  }

  async swap(key: string, from: string | undefined, to: string | undefined): Promise<boolean> {
    if (this.rows[key] !== from) return false;
    if (to === undefined) delete this.rows[key];
    else this.rows[key] = to;
    return true;
  }
}
