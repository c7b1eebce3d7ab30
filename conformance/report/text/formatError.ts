/** Formats an error for the user: what failed and what to do next. Only --debug shows the stack. */
import { escapeControlCharacters, type Diagnostic } from '../../base/errors/diagnostic.ts';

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

/** The line with a diagnostic's likely fix, which follows the behaviour that leads to the error. */
export const fixLine = (diagnostic: Diagnostic | undefined): string =>
  diagnostic?.fix === undefined ? '' : `next: ${escapeControlCharacters(diagnostic.fix)}\n`;
