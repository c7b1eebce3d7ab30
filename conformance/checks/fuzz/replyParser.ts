/**
 * Parses an adapter's replies. Most of a reply is the node's view, and most events do not change
 * it. A view whose text is unchanged is therefore not parsed again: the reply gets the same object.
 *
 * Invariant: the result equals that of `JSON.parse`, and the same lines are rejected.
 */
import { isObject } from '../../base/collections/isObject.ts';

interface ParsedView {
  readonly text: string;
  readonly view: unknown;
}

const viewKey = '"view":';
/** Replaces the view while the rest is parsed, to confirm that the text was the reply's own view. */
const placeholder = 'bisim:view';
const [quote, backslash, openBrace, closeBrace] = [0x22, 0x5c, 0x7b, 0x7d];

export class ReplyParser {
  readonly #viewByNode = new Map<string, ParsedView>();

  parse(node: string, line: string): unknown {
    try {
      return this.#parseInParts(node, line) ?? JSON.parse(line);
    } catch {
      // The key that was found may belong to a nested object.
      return JSON.parse(line);
    }
  }

  #parseInParts(node: string, line: string): object | undefined {
    const keyIndex = line.indexOf(viewKey);
    if (keyIndex < 0) return undefined;
    const start = keyIndex + viewKey.length;
    let parsed = this.#viewByNode.get(node);
    if (parsed === undefined || !line.startsWith(parsed.text, start)) {
      const text = line.slice(start, endOfObject(line, start));
      parsed = { text, view: JSON.parse(text) };
      this.#viewByNode.set(node, parsed);
    }
    const tail = line.slice(start + parsed.text.length);
    const reply: unknown = JSON.parse(`${line.slice(0, start)}"${placeholder}"${tail}`);
    if (!isObject(reply) || reply['view'] !== placeholder) return undefined;
    reply['view'] = parsed.view;
    return reply;
  }
}

/** Returns the index after the brace that closes the first object from `start` on. */
function endOfObject(line: string, start: number): number {
  let depth = 0;
  let isInString = false;
  for (let i = start; i < line.length; i += 1) {
    const code = line.charCodeAt(i);
    if (code === quote) isInString = !isInString;
    else if (isInString) i += code === backslash ? 1 : 0;
    else if (code === openBrace) depth += 1;
    else if (code === closeBrace && (depth -= 1) === 0) return i + 1;
  }
  return start;
}
