/** Splits Jepsen's textual logs into events. */
import { jepsenLogLine } from '../detectFormat.ts';
import { EdnReader } from './edn.ts';
import type { ForeignSource, SourceRecord, TextSource } from './foreignHistory.ts';
import { textLines } from './textLines.ts';

/**
 * Reads the lines in which Jepsen logs a history (`jepsen.util - 3 :invoke :write 4`), in
 * history.txt or a run's log, and skips other lines. A run's log repeats some operations without
 * the logger's prefix when it prints the checker's result. To skip those, the first matching line
 * decides whether operations have a prefix, and lines of the other form are ignored.
 */
export async function* readJepsenLog(
  source: TextSource,
  file: ForeignSource,
): AsyncIterable<SourceRecord> {
  const { name, reader } = file;
  const edn = new EdnReader();
  let hasBareLines: boolean | undefined;
  for await (const { text, line } of textLines(source, file)) {
    const match = jepsenLogLine.exec(text.trimEnd());
    if (match === null) continue;
    const hasNoPrefix = text.slice(0, match.index).trim() === '';
    hasBareLines ??= hasNoPrefix;
    if (hasBareLines !== hasNoPrefix) continue;
    const [, client = '', type, f, rest = ''] = match;
    const process = /^[:"]/.test(client) ? client.replaceAll(/^:|"/g, '') : Number(client);
    // Any text after the value is the reason for a failure, and is ignored.
    const value = process === 'nemesis' ? null : (edn.parse(rest, name, line, { type, f }) ?? null);
    yield { record: { type, process, f, value }, line };
  }
  edn.finish(reader);
}
