/**
 * Finds the further modules and the cfg that one .tla file may hold, by the rules of TLC 1.8
 * (`MonolithSpecExtractor`):
 *
 *     ---- CONFIG Lamp ----
 *     INVARIANT Dim
 *     ====
 *
 * A header fills its line, the first one with a name counts, and a section ends at the next line
 * that starts with `====`, or else with the file. Comments hide neither. Unlike TLC, this tolerates
 * spaces after a header, which nobody can see.
 *
 * Invariant: the text of a section starts with blank lines, so that it has the file's line numbers.
 */

function sections(text: string, keyword: 'MODULE' | 'CONFIG'): Map<string, string> {
  const header = new RegExp(String.raw`^-{4,}\s*${keyword}\s+(\w+)\s*-{3,}\s*$`);
  const lines = text.split(/\r\n|\r|\n/);
  const found = new Map<string, string>();
  for (const [start, line] of lines.entries()) {
    const name = header.exec(line)?.[1];
    if (name === undefined || found.has(name)) continue;
    let end = start;
    while (end < lines.length && !lines[end]!.startsWith('====')) end++;
    const [from, to] = keyword === 'MODULE' ? [start, end + 1] : [start + 1, end];
    found.set(name, `${'\n'.repeat(from)}${lines.slice(from, to).join('\n')}\n`);
  }
  return found;
}

/** The text of each module by its name, including the first. */
export const moduleSections = (text: string): Map<string, string> => sections(text, 'MODULE');

/** The text of each cfg by its name. TLC reads the one that is named after the file. */
export const configSections = (text: string): Map<string, string> => sections(text, 'CONFIG');
