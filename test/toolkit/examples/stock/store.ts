/** A fake database. Each method is one atomic request. */
export class Store {
  constructor(public units: number) {}

  async read(): Promise<number> {
    return this.units;
  }

  async write(units: number): Promise<void> {
    this.units = units;
  }

  async takeIfEnough(count: number): Promise<boolean> {
    if (this.units < count) return false;
    this.units -= count;
    return true;
  }
}
