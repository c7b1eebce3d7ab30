/** Names the entries of the log that a trace spec reads. */
import type { LogEntry, LogProgress } from '../../tla/value/conjunct.ts';

export const elementText = ({ array, number }: LogEntry): string =>
  array === undefined ? `element ${number}` : `element ${number} of ${array}`;

export const entryLocation = (entry: LogEntry): string =>
  entry.line === undefined ? `${entry.file}, ${elementText(entry)}` : `${entry.file}:${entry.line}`;

export const matchedText = ({ matched, lines }: LogProgress): string =>
  `matched ${matched} of ${lines} lines`;
