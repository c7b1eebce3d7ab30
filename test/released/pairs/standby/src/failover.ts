/** The regions are listed by preference. */
export class Failover {
  active: string;
  readonly down = new Set<string>();

  constructor(private readonly regions: readonly string[]) {
    this.active = regions[0]!;
  }

  fail(region: string): boolean {
    if (this.down.has(region) || this.down.size + 1 === this.regions.length) return false;
    this.down.add(region);
    if (region === this.active) this.active = this.regions.find((each) => !this.down.has(each))!;
    return true;
  }

  recover(region: string): boolean {
    return this.down.delete(region);
  }
}
