/**
 * Quotes an argument of a command that is shown to the user, so that a shell reads it as one word.
 */
export function shellWord(word: string): string {
  return /^[\w./:=@%+,-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}
