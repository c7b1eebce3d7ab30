// Splits TLC's `-tool` output into frames, with a line-driven state machine.
//
// TLC wraps each message in `@!@!@STARTMSG code:class @!@!@` … `@!@!@ENDMSG code @!@!@`. SANY's
// lines and the output of PrintT appear unframed between the messages. The text of an exception is
// itself a message. If an error gives an exception as its cause, that frame is nested in the
// error's frame, starts in the middle of a line, and may be followed by more text.
//
// Invariants:
// - The events do not depend on how the input is split into chunks.
// - Every input line belongs to exactly one event.
// - Memory use is bounded, whatever TLC prints.

/** One message of TLC. `severity`: 0 none, 1 error, 2 bug, 3 warning, 4 state. */
export interface Frame {
  readonly type: 'frame';
  readonly code: number;
  readonly severity: number;
  /** The message's text, including that of nested messages. */
  readonly lines: readonly string[];
  /** The codes of the nested messages, which TLC gives as the cause. */
  readonly reasons: readonly number[];
  /** False if the output ended, or another message started, before this message was closed. */
  readonly closed: boolean;
}

/** A line outside any message: SANY's progress and errors, or the output of PrintT. */
interface PlainLine {
  readonly type: 'line';
  readonly text: string;
}

export type FrameEvent = Frame | PlainLine;

/** A longer body is truncated. No state of a realistic model comes close to this size. */
const frameCharsMax = 32 * 1024 * 1024;

/** TLC nests only a few messages in another. More than this indicates corrupt output. */
const reasonsMax = 100;

const startMarker = '@!@!@STARTMSG ';
const endMarker = '@!@!@ENDMSG ';
const markerSuffix = ' @!@!@';

interface OpenFrame {
  readonly code: number;
  readonly severity: number;
  readonly lines: string[];
  readonly reasons: number[];
  /** The codes of the nested messages that are still open, innermost last. */
  readonly openNestedCodes: number[];
  /**
   * The text that preceded a nested message on its line. The message's first line is appended to
   * it.
   */
  linePrefix: string;
  chars: number;
}

const stateSeverity = 4;

/**
 * Only errors and warnings contain nested messages. A start marker inside any other frame means
 * that the frame was truncated.
 */
const canNest = ({ severity }: OpenFrame): boolean => severity > 0 && severity < stateSeverity;

function parseInteger(text: string): number | undefined {
  return /^-?\d{1,9}$/.test(text) ? Number(text) : undefined;
}

/** Parses the code and severity of a start line, such as `2262:0`. Undefined for any other line. */
function parseStartLine(line: string): { code: number; severity: number } | undefined {
  if (!line.startsWith(startMarker) || !line.endsWith(markerSuffix)) return undefined;
  const [codeText, severityText, ...rest] = line
    .slice(startMarker.length, line.length - markerSuffix.length)
    .split(':');
  const code = parseInteger(codeText ?? '');
  const severity = parseInteger(severityText ?? '');
  if (code === undefined || severity === undefined || rest.length > 0) return undefined;
  return { code, severity };
}

function parseEndLine(line: string): number | undefined {
  if (!line.startsWith(endMarker) || !line.endsWith(markerSuffix)) return undefined;
  return parseInteger(line.slice(endMarker.length, line.length - markerSuffix.length));
}

/**
 * Parses the start of a nested message, and returns its code and the text before it on the line.
 */
function parseNestedStart(line: string): { code: number; before: string } | undefined {
  const markerIndex = line.endsWith(markerSuffix) ? line.lastIndexOf(startMarker) : -1;
  const start = markerIndex < 0 ? undefined : parseStartLine(line.slice(markerIndex));
  return start === undefined || start.severity === stateSeverity
    ? undefined
    : { code: start.code, before: line.slice(0, markerIndex) };
}

export class FrameReader {
  readonly #emit: (event: FrameEvent) => void;
  readonly #decoder = new TextDecoder('utf-8');
  #partialLine = '';
  #openFrame: OpenFrame | undefined;

  constructor(emit: (event: FrameEvent) => void) {
    this.#emit = emit;
  }

  /** Consumes the next chunk of output, which may be split at any byte. */
  push(chunk: Uint8Array): void {
    this.#consume(this.#decoder.decode(chunk, { stream: true }));
  }

  /** Signals the end of the output. Emits any buffered text, including an unclosed message. */
  end(): void {
    this.#consume(this.#decoder.decode());
    if (this.#partialLine !== '') {
      const last = this.#partialLine;
      this.#partialLine = '';
      this.#handleLine(last);
    }
    this.#close(false);
  }

  #consume(text: string): void {
    let from = 0;
    for (;;) {
      const newlineIndex = text.indexOf('\n', from);
      if (newlineIndex < 0) break;
      const piece = text.slice(from, newlineIndex);
      const line = this.#partialLine === '' ? piece : this.#partialLine + piece;
      this.#partialLine = '';
      this.#handleLine(line.endsWith('\r') ? line.slice(0, -1) : line);
      from = newlineIndex + 1;
    }
    const rest = from === 0 ? text : text.slice(from);
    // To bound memory, a line that exceeds the limit is processed in pieces.
    this.#partialLine += rest;
    if (this.#partialLine.length > frameCharsMax) {
      const piece = this.#partialLine;
      this.#partialLine = '';
      this.#handleLine(piece);
    }
  }

  #handleLine(line: string): void {
    const openFrame = this.#openFrame;
    if (openFrame !== undefined && canNest(openFrame) && this.#handleNestedMarker(openFrame, line))
      return;
    const start = parseStartLine(line);
    if (start) {
      this.#close(false);
      const emptyContent = { lines: [], reasons: [], openNestedCodes: [], linePrefix: '' };
      this.#openFrame = { ...start, ...emptyContent, chars: 0 };
    } else if (!openFrame) {
      this.#emit({ type: 'line', text: line });
    } else if (parseEndLine(line) === openFrame.code) {
      this.#close(true);
    } else {
      this.#appendText(openFrame, line);
    }
  }

  /** Consumes the line if a nested message starts or ends on it. Returns whether it did. */
  #handleNestedMarker(openFrame: OpenFrame, line: string): boolean {
    const start = parseNestedStart(line);
    if (start !== undefined) {
      openFrame.linePrefix += start.before;
      openFrame.openNestedCodes.push(start.code);
      if (openFrame.reasons.length < reasonsMax) openFrame.reasons.push(start.code);
      return true;
    }
    const code = openFrame.openNestedCodes.at(-1);
    if (code === undefined) return false;
    const end = `${endMarker}${code}${markerSuffix}`;
    if (!line.startsWith(end)) return false;
    openFrame.openNestedCodes.pop();
    const after = line.slice(end.length);
    if (after !== '' || openFrame.linePrefix !== '') this.#appendText(openFrame, after);
    return true;
  }

  #appendText(openFrame: OpenFrame, text: string): void {
    const line = openFrame.linePrefix + text;
    openFrame.linePrefix = '';
    openFrame.chars += line.length + 1;
    if (openFrame.chars <= frameCharsMax) openFrame.lines.push(line);
  }

  #close(closed: boolean): void {
    const openFrame = this.#openFrame;
    if (!openFrame) return;
    this.#openFrame = undefined;
    if (openFrame.linePrefix !== '') this.#appendText(openFrame, '');
    const { code, severity, lines, reasons } = openFrame;
    this.#emit({ type: 'frame', code, severity, lines, reasons, closed });
  }
}
