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

type Hole = string | number | Markup | false | undefined | readonly Hole[];

function filled(hole: Hole): string {
  if (hole === undefined || hole === false) return '';
  if (hole instanceof Markup) return hole.text;
  if (typeof hole === 'object') return hole.map(filled).join('');
  return String(hole).replace(/[&<>"']/g, (char) => `&#${char.charCodeAt(0)};`);
}

export const markup = (texts: TemplateStringsArray, ...holes: readonly Hole[]): Markup =>
  new Markup(texts.map((text, i) => text + filled(holes[i])).join(''));
