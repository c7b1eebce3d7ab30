import { detailLines, type Excerpt } from '../../base/errors/diagnostic.ts';
import { UsageError } from '../../base/errors/usageError.ts';

/** A mistake in an expression that the user typed. `excerpt` locates it in that text. */
export class ExpressionError extends UsageError {
  constructor(
    message: string,
    next = 'Enter one TLA+ expression.',
    readonly excerpt: Excerpt = {},
  ) {
    super('expression', message, next);
  }

  /** The same error for a terminal, where the message quotes the place. */
  quoted(prefix = ''): UsageError {
    const message = [prefix + this.message, ...detailLines(this.excerpt)].join('\n');
    return new UsageError(this.code, message, this.next, this);
  }
}
