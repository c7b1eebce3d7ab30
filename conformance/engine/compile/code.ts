// JavaScript under construction: statements in blocks, names that never meet. Invariants: nothing of a spec's text
// stands in it but numbers; strings and names are handed over as values.

export class Code {
  #lines: string[] = [];
  #count = 0;
  readonly #finished: string[] = [];

  fresh(letter: string): string {
    return `${letter}${++this.#count}`;
  }

  add(line: string): void {
    this.#lines.push(line);
  }

  /** A name for the value: what stands in it is evaluated here, once. */
  name(expression: string): string {
    if (/^[\w$]+$/.test(expression)) return expression;
    const name = this.fresh('t');
    this.add(`const ${name} = ${expression};`);
    return name;
  }

  /** What `write` writes, apart from what stands around it. */
  apart<T>(write: () => T): { readonly lines: string; readonly result: T } {
    const outer = this.#lines;
    this.#lines = [];
    try {
      const result = write();
      return { lines: this.#lines.join('\n'), result };
    } finally {
      this.#lines = outer;
    }
  }

  block(head: string, write: () => void): void {
    const { lines } = this.apart(write);
    this.add(`${head} {\n${lines}\n}`);
  }

  /** A function of the module, wherever it is written. */
  functionNamed(name: string, params: readonly string[], write: () => void): void {
    const { lines } = this.apart(write);
    this.#finished.push(`function ${name}(${params.join(', ')}) {\n${lines}\n}`);
  }

  /** A line of the module itself. */
  outside(line: string): void {
    this.#finished.push(line);
  }

  get text(): string {
    return this.#finished.join('\n');
  }
}
