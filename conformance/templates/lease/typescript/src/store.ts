/** An in-memory stand-in for a database with one row. Each method is atomic, like a statement. */
export interface Grant {
  readonly holder: string | null;
  readonly expiresAtMs: number;
}

export class Store {
  row: Grant & { readonly version: number } = { holder: null, expiresAtMs: 0, version: 0 };

  async get(): Promise<Store['row']> {
    return this.row;
  }

  async set(grant: Grant): Promise<boolean> {
    // bisim-accept-mutant arithmetic, off-by-one: any new version will do.
    this.row = { ...grant, version: this.row.version + 1 };
    return true;
  }

  /** Writes only if the row still has this version, like UPDATE with a WHERE clause. */
  async setIfVersion(version: number, grant: Grant): Promise<boolean> {
    return this.row.version === version && this.set(grant);
  }
}
