/** Formats an error for the user: what failed and what to do next. Only --debug shows the stack. */
interface ErrorView {
  readonly message: string;
  readonly next?: string;
  readonly stack?: string;
}

export function formatError({ message, next, stack }: ErrorView, debug: boolean): string {
  const lines = [`bisim: ${escapeControlCharacters(message)}`];
  if (next !== undefined) lines.push(`next: ${next}`);
  if (debug && stack !== undefined) lines.push(stack);
  else if (next === undefined)
    lines.push('next: run again with --debug, and include the output in a bug report');
  return `${lines.join('\n')}\n`;
}

/**
 * Escapes control characters. Messages quote arbitrary files, which must not control the terminal.
 */
function escapeControlCharacters(text: string): string {
  return text.replace(/[\u0000-\u0008\u000b-\u001f\u007f-\u009f]/g, (char) => {
    return `\\x${char.charCodeAt(0).toString(16).padStart(2, '0')}`;
  });
}
