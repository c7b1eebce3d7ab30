/** Formats an error for the user: what failed and what to do next. Only --debug shows the stack. */
import { escapeControlCharacters } from '../../base/errors/diagnostic.ts';

interface ErrorView {
  readonly message: string;
  readonly next?: string;
  readonly stack?: string;
}

export function formatError({ message, next, stack }: ErrorView, debug: boolean): string {
  const lines = [`bisim: ${escapeControlCharacters(message)}`];
  if (next !== undefined) lines.push(`next: ${escapeControlCharacters(next)}`);
  if (debug && stack !== undefined) lines.push(stack);
  else if (next === undefined)
    lines.push('next: run again with --debug, and include the output in a bug report');
  return `${lines.join('\n')}\n`;
}
