import { typescript, type TS } from './typescript.ts';

/** A module of the user's is not valid TypeScript or JavaScript. */
export class ParseError extends Error {
  /** What is wrong, without the place. */
  readonly summary: string;

  /** `line` counts from 1, and `column` from 0. */
  constructor(reason: string, path: string, line: number, column: number) {
    const summary = `ParseError: ${reason}`;
    super(`${summary}\n ${path}:${line}:${column}`);
    this.summary = summary;
  }
}

export function parseErrorAt(
  reason: string,
  path: string,
  file: TS.SourceFile,
  offset: number,
): ParseError {
  const { line, character } = file.getLineAndCharacterOfPosition(offset);
  return new ParseError(reason, path, line + 1, character);
}

export function firstParseError(
  program: TS.Program,
  file: TS.SourceFile,
  path: string,
): ParseError | undefined {
  const [first] = program.getSyntacticDiagnostics(file);
  if (first === undefined) return undefined;
  const reason = typescript().flattenDiagnosticMessageText(first.messageText, ' ');
  return parseErrorAt(reason, path, file, first.start);
}
