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
    if (process.env['AUDIT'] === 'on') throw new Error('the audit log is not open');
    this.primary = this.regions[0]!;
    this.open = false;
    return true;
  }
}
