/** For the metrics of the process. */
export let elections = 0;

/** The regions are listed by preference. */
export class Election {
  primary = 'west';
  open = false;

  constructor(private readonly regions: readonly string[]) {}

  begin(): boolean {
    if (this.open) return false;
    this.open = true;
    return true;
  }

  elect(): boolean {
    if (!this.open) return false;
    elections += 1;
    this.primary = this.regions[0]!;
    this.open = false;
    return true;
  }
}
