import { Counter } from 'src/quota/quota.interfaces';

export class FakeCounter implements Counter {
  value = 0;

  async read(): Promise<number> {
    return this.value;
  }

  async incrementBelow(limit: number): Promise<boolean> {
    if (this.value >= limit) return false;
    this.value++;
    return true;
  }

  async clear(): Promise<void> {
    this.value = 0;
  }
}
