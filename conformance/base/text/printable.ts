/** Control characters, Unicode line separators and bidirectional overrides. */
const unprintable = /[\p{Cc}\u2028-\u202e\u2066-\u2069]/gu;

/** Escapes text from a history so that it can neither start a new line nor control a terminal. */
export function printable(text: string): string {
  return text.replace(unprintable, (character) =>
    character < ' '
      ? JSON.stringify(character).slice(1, -1)
      : `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}
