/** Compares the first lines of a log with their events, to notice what a mapping loses. */
import { gap, type Gap } from '../../base/verdict/findings.ts';

const linesMax = 2_000;
const lineLengthMax = 1_000;
/** A number or a word other than a JSON key, after the label that introduces it, if there is one. */
const tokenPattern =
  /(?:(\p{L}+)(?:"?[=:] ?"?| (?=-?\d)))?(-?\d+(?:[.:]\d+)*|[\p{L}\d_]+)(?![\p{L}\d_]|":)/gu;

const normalized = (value: unknown): string => String(Number(String(value)) || value).toLowerCase();

function scalarsOf(json: unknown, key = ''): { key: string; value: string }[] {
  if (typeof json !== 'object' || json === null) return [{ key, value: normalized(json) }];
  return Object.entries(json).flatMap(([name, each]) => scalarsOf(each, name));
}

export class LogSample {
  readonly #lines = new Map<number, { text: string; events: Record<string, unknown>[] }>();

  noteLine(text: string, line: number): void {
    if (line <= linesMax && text.length <= lineLengthMax)
      this.#lines.set(line, { text, events: [] });
  }

  noteEvent(event: Record<string, unknown>, line: number): void {
    this.#lines.get(line)?.events.push(event);
  }

  /** If `set 1` gave an event with the value 1, then `set 20` should give one with 20. */
  unreadValueGaps(file: string): Gap[] {
    const readPlaces = new Set<string>();
    const unread: { place: string; line: number; value: string }[] = [];
    for (const [line, { text, events }] of this.#lines) {
      const fields = events.flatMap(({ action: _, ...rest }) => scalarsOf(rest));
      const tokens = [...text.matchAll(tokenPattern)];
      const values = tokens.map(([, , value]) => normalized(value));
      const labels = tokens.map(([, label], at) => label ?? at);
      for (const label of new Set(labels)) {
        const group = values.filter((_, at) => labels[at] === label);
        const place = `${String(events[0]?.['action'])} ${label}`;
        const lost = group.filter((each) => !fields.some(({ value }) => value === each));
        // A value that occurs twice does not show which of its places was read.
        const isUnique = values.indexOf(group[0]!) === values.lastIndexOf(group[0]!);
        const isNamed = fields.some(
          ({ key, value }) => key === label && /^-?\d+$/.test(value) && !values.includes(value),
        );
        if (isNamed || (lost.length === 0 && isUnique)) readPlaces.add(place);
        if (lost.length > 0 && events.length > 0) unread.push({ place, line, value: lost[0]! });
      }
    }
    const { line, value } = unread.find(({ place }) => readPlaces.has(place)) ?? {};
    if (line === undefined) return [];
    const text = `${file}:${line}: the line has the value ${value}, but its events do not`;
    const next =
      'In the --map file, copy that value whole into the "args" or "changed" of its event.';
    return [gap('suspect-input', text, { next, location: { file, line } })];
  }

  /** The first of these lines that differs from a mapped one only in values and case. */
  findLookalike(skipped: Iterable<number>): number | undefined {
    const mapped = [...this.#lines.values()].filter(({ events }) => events.length > 0);
    const events = mapped.flatMap((each) => each.events.map(({ action: _, ...rest }) => rest));
    const values = new Set(scalarsOf(events).map(({ value }) => value));
    const formOf = (text = ''): string =>
      (text.toLowerCase().match(/[\p{L}\d_]+/gu) ?? [])
        .flatMap((word) => (/\d/.test(word) ? [] : values.has(word) ? '*' : word))
        .join(' ');
    const forms = new Set(mapped.flatMap(({ text }) => formOf(text) || []));
    return [...skipped].find((line) => forms.has(formOf(this.#lines.get(line)?.text)));
  }
}
