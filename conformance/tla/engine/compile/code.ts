// A builder for generated JavaScript, with nested blocks and unique names.
//
// Invariant: the code contains no text from the spec except numbers. Strings and names are passed
// in as values.

export class Code {
  #lines: string[] = [];
  #count = 0;
  readonly #topLevel: string[] = [];

  /** Returns a new unique identifier that starts with `letter`. */
  fresh(letter: string): string {
    return `${letter}${++this.#count}`;
  }

  add(line: string): void {
    this.#lines.push(line);
  }

  /** Evaluates the expression once, at this point, and returns a variable that holds its value. */
  toVariable(expression: string): string {
    if (/^[\w$]+$/.test(expression)) return expression;
    const name = this.fresh('t');
    this.add(`const ${name} = ${expression};`);
    return name;
  }

  /**
   * Runs `write`, and returns the statements that it adds instead of appending them to the current
   * block.
   */
  capture<T>(write: () => T): { readonly lines: string; readonly result: T } {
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
    const { lines } = this.capture(write);
    this.add(`${head} {\n${lines}\n}`);
  }

  /** Defines a top-level function, even when called from within a block. */
  defineFunction(name: string, params: readonly string[], write: () => void): void {
    const { lines } = this.capture(write);
    this.#topLevel.push(`function ${name}(${params.join(', ')}) {\n${lines}\n}`);
  }

  addTopLevel(line: string): void {
    this.#topLevel.push(line);
  }

  get text(): string {
    return this.#topLevel.join('\n');
  }
}
