export class UsageRepository {
  used = 0;

  async load(): Promise<number> {
    return this.used;
  }

  async save(used: number): Promise<void> {
    this.used = used;
  }
}
