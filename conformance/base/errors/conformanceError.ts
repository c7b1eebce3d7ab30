/**
 * The failure of a conformance test. It has no stack trace, because the message contains everything
 * relevant.
 */
export class ConformanceError extends Error {
  override readonly name = 'ConformanceError';

  constructor(text: string) {
    super(text);
    this.stack = `${this.name}: ${text}`;
  }
}
