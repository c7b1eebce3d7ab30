/**
 * A tagged template for HTML. It escapes every interpolated value, except the result of another
 * such template.
 *
 * Invariant: no name or message can become an element or an attribute. Templates must put attribute
 * values in double quotes.
 */
export class Markup {
  readonly text: string;

  /** `text` is not escaped, so it must be trusted text that this program wrote. */
  constructor(text: string) {
    this.text = text;
  }
}

type Interpolation = string | number | Markup | false | undefined | readonly Interpolation[];

function render(value: Interpolation): string {
  if (value === undefined || value === false) return '';
  if (value instanceof Markup) return value.text;
  if (typeof value === 'object') return value.map(render).join('');
  return String(value).replace(/[&<>"']/g, (char) => `&#${char.charCodeAt(0)};`);
}

export const markup = (texts: TemplateStringsArray, ...values: readonly Interpolation[]): Markup =>
  new Markup(texts.map((text, i) => text + render(values[i])).join(''));
