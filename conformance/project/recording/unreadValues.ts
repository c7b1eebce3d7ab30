/**
 * Finds values in a log that a mapping loses, for example by capturing only their first digit,
 * computing a value of its own, or taking only the first entry of a batch.
 *
 * If `Inc n=1` gave an event with n = 1, that place in a line seems to hold n. If `Inc n=20` then
 * gives n = 2, the log is mapped again with `Inc n=2` instead. The value is lost if no event changes.
 */
import { isObject } from '../../base/collections/isObject.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';

const linesMax = 2_000;
const charactersMax = 1 << 20;
/** Each probe evaluates the mapping's file again. */
const probesMax = 4;
const abbreviationLengthMin = 3;

/** A word or a number in a line, or a scalar in an event. */
interface Item {
  /** Equal for the items that play the same role in different lines. */
  readonly place: string;
  /** The key or word that introduces it. */
  readonly label: string;
  readonly text: string;
}

interface Token extends Item {
  readonly offset: number;
}

interface Suspect {
  readonly line: number;
  readonly token: Token;
  readonly field: Item;
}

/** Summarizes the events that a new instance of the mapping gives. Undefined if it fails. */
type MapAgain = (lines: readonly string[]) => Promise<string | undefined>;

const tokenPattern = /(?<![\p{L}\d])-?\d+(?:[.:]\d+|,\d{3})*(?![\p{L}\d_])|[\p{L}\d_]+|[{}]/gu;
const isNumeric = (text: string): boolean => /^-?\d+(\.\d+)?$/.test(text);
const normalized = ({ text }: Item): string =>
  isNumeric(text) ? String(Number(text)) : text.toLowerCase();

function tokensOf(line: string): Token[] {
  const tokens: Token[] = [];
  const enclosingKeys: string[] = [];
  let closedKey: string | undefined;
  for (const { 0: text, index: offset } of line.matchAll(tokenPattern)) {
    const { text: label = '', offset: labelOffset = 0 } = tokens.at(-1) ?? {};
    if (text === '{') enclosingKeys.push(closedKey ?? label);
    closedKey = text === '}' ? enclosingKeys.pop() : undefined;
    if (text === '{' || text === '}') continue;
    const isKeyed = /[=:]/.test(line.slice(labelOffset + label.length, offset));
    const isLabelled = /^\p{L}/u.test(label) && (isKeyed || /^-?\d/.test(text));
    const place = isLabelled ? [...enclosingKeys, label].join('.') : String(tokens.length);
    tokens.push({ place, label, text, offset });
  }
  return tokens;
}

function scalarsOf(json: unknown, path: readonly string[]): Item[] {
  if (Array.isArray(json)) return json.flatMap((each) => scalarsOf(each, path));
  if (isObject(json))
    return Object.entries(json).flatMap(([key, each]) => scalarsOf(each, [...path, key]));
  return [{ place: path.join('.'), label: path.at(-1)!, text: String(json) }];
}

/**
 * Names the guess that the token holds the field. A word means different things in different
 * actions: `ann acquired` names the new holder, but `ann released` does not.
 */
const linkOf = (token: Token, field: Item, actions: string): string =>
  `${token.place} ${field.place} ${isNumeric(field.text) ? '' : actions}`;

/** Whether one label is the other or abbreviates it, as `bal` does `balance`. */
function areAlike(a: Item, b: Item): boolean {
  const [short = '', long = ''] = [a.label.toLowerCase(), b.label.toLowerCase()].sort();
  return short.length >= abbreviationLengthMin && long.startsWith(short);
}

/** The first lines of a log, with their events. */
export class LogSample {
  readonly #lines: string[] = [];
  readonly #eventsByLine = new Map<number, Record<string, unknown>[]>();
  #characters = 0;

  noteLine(text: string, line: number): void {
    if (line > linesMax || line !== this.#lines.length + 1) return;
    this.#characters += text.length;
    if (this.#characters <= charactersMax) this.#lines.push(text);
  }

  noteEvent(event: Record<string, unknown>, line: number): void {
    if (line < 1 || line > this.#lines.length || this.#characters > charactersMax) return;
    const events = this.#eventsByLine.get(line) ?? [];
    if (events.length < linesMax) events.push(event);
    this.#eventsByLine.set(line, events);
  }

  /** The values of the events, as text. */
  values(): Set<string> {
    const lines = [...this.#eventsByLine.keys()];
    return new Set(lines.flatMap((line) => this.#fieldsAt(line).map(({ text }) => text)));
  }

  async gaps(file: string, mapAgain: MapAgain): Promise<Gap[]> {
    const suspects = this.#suspects().slice(0, probesMax);
    const original = suspects.length > 0 ? await mapAgain(this.#lines) : undefined;
    if (original === undefined) return [];
    for (const { line, token, field } of suspects) {
      const text = this.#lines[line - 1]!;
      const altered =
        text.slice(0, token.offset) + field.text + text.slice(token.offset + token.text.length);
      if ((await mapAgain(this.#lines.with(line - 1, altered))) !== original) continue;
      const message = `${file}:${line}: the line has ${token.text} where its event has ${field.label} = ${field.text}, and the mapping gives the same events for both`;
      return [gap('unread-value', message, { location: { file, line } })];
    }
    return [];
  }

  #fieldsAt(line: number): Item[] {
    return this.#eventsByLine.get(line)!.flatMap(({ action: _, ...rest }) => scalarsOf(rest, []));
  }

  /** For each place that seems to hold a field, the first token there that no event contains. */
  #suspects(): Suspect[] {
    const links = new Set<string>();
    const suspects = new Map<string, Suspect>();
    for (const [line, events] of this.#eventsByLine) {
      const actions = String(events[0]!['action']);
      const fields = this.#fieldsAt(line);
      const tokens = tokensOf(this.#lines[line - 1]!);
      if (tokens.length * fields.length > linesMax) continue;
      const values = fields.map(normalized);
      const words = tokens.map(normalized);
      for (const [i, token] of tokens.entries()) {
        const word = words[i]!;
        // A value that occurs twice shows which of its places was read only by their labels.
        const isUnique = words.indexOf(word) === words.lastIndexOf(word);
        const isMapped = values.includes(word);
        for (const [k, field] of fields.entries()) {
          const link = linkOf(token, field, actions);
          const isNamed =
            token.label === field.label && isNumeric(field.text) && !words.includes(values[k]!);
          const agrees = word === values[k] && (isUnique || areAlike(token, field));
          if (isNamed || agrees) links.add(link);
          if (!isMapped && !suspects.has(link)) suspects.set(link, { line, token, field });
        }
      }
    }
    return [...suspects].flatMap(([link, suspect]) => (links.has(link) ? suspect : []));
  }
}
