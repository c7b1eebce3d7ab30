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

type Interpolation = string | number | Markup | readonly Markup[] | undefined;

export function markup(strings: TemplateStringsArray, ...values: readonly Interpolation[]): Markup {
  const parts = strings.map(
    (text, index) => text + (index < values.length ? renderValue(values[index]) : ''),
  );
  return Markup.trusted(parts.join(''));
}

export const noMarkup = markup``;

function renderValue(value: Interpolation): string {
  if (value === undefined) return '';
  if (value instanceof Markup) return value.text;
  if (typeof value === 'object') return value.map(({ text }) => text).join('');
  return escapeHtml(String(value));
}

// Browsers drop or alter these control characters, so the page would misrepresent the text.
const controlCharacters = /[\u0000-\u0008\u000b-\u001f\u007f]/g;

function escapeHtml(text: string): string {
  return text
    .replace(controlCharacters, '\ufffd')
    .replace(/[&<>"'`]/g, (char) => `&#${char.charCodeAt(0)};`);
}

/** Truncates text to `max` characters, and appends a note of how many were omitted. */
export function truncateText(text: string, max: number): string {
  if (text.length <= max) return text;
  return `${text.slice(0, max)} … (${text.length - max} more characters)`;
}
