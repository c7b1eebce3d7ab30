export class Cell<T> {
  constructor(public value: T) {}

  async read(): Promise<T> {
    return this.value;
  }

  async swap(expected: T, value: T): Promise<boolean> {
    if (this.value !== expected) return false;
    this.value = value;
    return true;
  }
}
