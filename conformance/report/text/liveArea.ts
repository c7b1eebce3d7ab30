/**
 * Lines at the end of a terminal's output that are redrawn in place.
 *
 * Invariants:
 * - Between writes, the cursor is in the area's first line, and erasing goes only downwards. It
 *   therefore needs no count of rows, which a resized window or a child process's output would
 *   falsify, and cannot reach a permanent line.
 * - The cursor is never hidden, and no mode outlasts a write, so a killed process leaves a usable
 *   terminal.
 */
import { terminalText } from './terminalText.ts';

export interface ProgressSink {
  readonly isTTY?: boolean | undefined;
  readonly columns?: number | undefined;
  readonly rows?: number | undefined;
  write(text: string): unknown;
}

export interface LiveArea {
  /** Replaces the area's lines, which must be fewer than the terminal has rows. */
  draw(lines: readonly string[]): void;
  /** Replaces the area with permanent text, which the caller has escaped. */
  print(text: string): void;
  /** Erases the area for good. */
  close(): void;
}

const columnsDefault = 80;
const newlineByte = 0x0a;

/** Starts in the second column, because tmux saves a screen that is erased from its corner. */
const eraseDown = '\r\u001b[1C\u001b[J\r\u001b[2K';
const cursorUp = (rows: number): string => (rows === 0 ? '' : `\r\u001b[${rows}A`);
const dimmed = (text: string): string => `\u001b[2m${text}\u001b[22m`;
/** Only the terminal knows how wide it draws a character. */
const withoutWrapping = (text: string): string => `\u001b[?7l${text}\u001b[?7h`;

export function openLiveArea(sink: ProgressSink, { isDimmed = false } = {}): LiveArea {
  let shownFrame: string | undefined;
  let isOwnWrite = false;
  let isInForeignLine = false;
  let isClosed = false;
  const replaceWith = (text: string): void => {
    const erasure = shownFrame === undefined ? '' : eraseDown;
    const output = (isInForeignLine ? '\n' : erasure) + text;
    shownFrame = undefined;
    isInForeignLine = false;
    isOwnWrite = true;
    try {
      if (output !== '') sink.write(output);
    } finally {
      isOwnWrite = false;
    }
  };
  const stopWatchers = streamsOnTerminalOf(sink).map((stream) =>
    beforeEachWrite(stream, (chunk) => {
      if (isOwnWrite || isClosed || chunk.length === 0) return;
      if (shownFrame !== undefined) replaceWith('');
      isInForeignLine = chunk.at(-1) !== '\n' && chunk.at(-1) !== newlineByte;
    }),
  );
  const close = (): void => {
    isClosed = true;
    process.off('exit', close);
    for (const stop of stopWatchers) stop();
    replaceWith('');
  };
  process.on('exit', close);
  return {
    draw(lines) {
      // A pseudo-terminal whose size was never set has 0 columns.
      const width = (sink.columns || columnsDefault) - 1;
      const text = lines.map((line) => fitted(line, width)).join('\n');
      const frame = withoutWrapping(isDimmed ? dimmed(text) : text) + cursorUp(lines.length - 1);
      if (isClosed || frame === shownFrame) return;
      replaceWith(frame);
      shownFrame = frame;
    },
    print: (text) => replaceWith(`${text}\n`),
    close,
  };
}

function fitted(line: string, width: number): string {
  const characters = Array.from(terminalText(line).replace(/[\t\n]+/g, ' '));
  if (characters.length <= width) return characters.join('');
  return `${characters.slice(0, Math.max(0, width - 1)).join('')}…`;
}

/** The console of the code under test writes to these, also from worker threads. */
function streamsOnTerminalOf(sink: ProgressSink): NodeJS.WriteStream[] {
  const streams = [process.stdout, process.stderr];
  return streams.some((stream) => stream === sink) ? streams.filter(({ isTTY }) => isTTY) : [];
}

/** Returns a function that restores `write`, unless other code has replaced it since. */
function beforeEachWrite(
  stream: { write: NodeJS.WriteStream['write'] },
  listener: (chunk: string | Uint8Array) => void,
): () => void {
  const original = stream.write;
  const watched = (chunk: string | Uint8Array, ...rest: unknown[]): boolean => {
    listener(chunk);
    return Reflect.apply(original, stream, [chunk, ...rest]) as boolean;
  };
  stream.write = watched;
  return () => {
    if (stream.write === watched) stream.write = original;
  };
}
