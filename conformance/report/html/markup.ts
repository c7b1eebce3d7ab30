/**
 * HTML that is safe by construction. The `markup` template escapes every interpolated value, unless
 * that value is itself the result of such a template. Templates must put attribute values in double
 * quotes.
 *
 * Invariant: text from a spec, a history or a message never becomes an element or an attribute.
 */
export class Markup {
  readonly text: string;

  private constructor(text: string) {
    this.text = text;
  }

  /**
   * Skips escaping. Only for text that the toolkit itself wrote, such as a style sheet or script.
   */
  static trusted(text: string): Markup {
    return new Markup(text);
  }

  get bytes(): number {
    return Buffer.byteLength(this.text);
  }
}

type Hole = string | number | Markup | readonly Markup[] | undefined;

export function markup(strings: TemplateStringsArray, ...holes: readonly Hole[]): Markup {
  const parts = strings.map((text, at) => text + (at < holes.length ? filled(holes[at]) : ''));
  return Markup.trusted(parts.join(''));
}

export const none = markup``;

function filled(hole: Hole): string {
  if (hole === undefined) return '';
  if (hole instanceof Markup) return hole.text;
  if (typeof hole === 'object') return hole.map(({ text }) => text).join('');
  return escaped(String(hole));
}

// Browsers drop or alter these control characters, so the page would misrepresent the text.
const unshowable = /[\u0000-\u0008\u000b-\u001f\u007f]/g;

function escaped(text: string): string {
  return text
    .replace(unshowable, '\ufffd')
    .replace(/[&<>"'`]/g, (char) => `&#${char.charCodeAt(0)};`);
}

/** Truncates text to `max` characters, and appends a note of how many were omitted. */
export function shortened(text: string, max: number): string {
  if (text.length <= max) return text;
  return `${text.slice(0, max)} … (${text.length - max} more characters)`;
}
