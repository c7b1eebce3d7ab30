/**
 * Reports quote text from users' code, specs and logs. These functions keep it from moving a
 * terminal's cursor, or from being run as a command by the CI service that reads the log.
 */

/** C0 and C1 controls other than tab and newline, and the marks that reorder a line. */
const controlCharacters = /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u202a-\u202e\u2066-\u2069]/g;

/**
 * GitHub Actions runs `::name::` at the start of a line. It, Azure Pipelines and TeamCity also run
 * `##[` and `##name[` anywhere.
 */
const logCommands = /^[^\S\n]*:(?=:[a-z][\w-]*(?: [^\n]*?)?::)|#(?=#(?:vso|teamcity)?\[)/gim;

export function withoutControlCharacters(text: string): string {
  return text.replace(
    controlCharacters,
    (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

export function terminalText(text: string): string {
  return withoutControlCharacters(text.replaceAll('\r\n', '\n')).replace(logCommands, '$&\\');
}

/** For a piece of a program's output. It ends the line, or the next piece could complete a command. */
export const terminalLines = (piece: string): string => terminalText(piece.replace(/\n?$/, '\n'));

/** `JSON.stringify` leaves DEL, the C1 controls and `##[` as they are. All occur only in strings. */
export const terminalJson = (value: unknown): string =>
  JSON.stringify(value).replace(
    /[\u007f-\u009f]|(?<=##)\[/g,
    (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
