// Parses XML into elements and text: SANY's exports, and the Toolbox's .launch files. Comments and
// processing instructions are skipped. So are the attributes and the document type of an export.
//
// Invariants:
// - Malformed XML is an error; the parser never guesses.
// - Only the predefined entities are known, so a document can neither include a file nor grow.

export interface XmlElement {
  readonly name: string;
  readonly children: readonly XmlElement[];
  /** The text of an element without children. */
  readonly text: string;
  /** Set only by `parseXmlWithAttributes`. */
  readonly attributes?: ReadonlyMap<string, string>;
}

export class XmlError extends Error {
  override readonly name = 'XmlError';
}

const entities: Readonly<Record<string, string>> = {
  amp: '&',
  apos: "'",
  gt: '>',
  lt: '<',
  quot: '"',
};
const codePointMax = 0x10ffff;

function decodeCodePoint(digits: string, radix: number, entity: string): string {
  const point = Number.parseInt(digits, radix);
  if (point > codePointMax) throw new XmlError(`invalid character reference ${entity}`);
  return String.fromCodePoint(point);
}

function decode(text: string): string {
  if (!text.includes('&')) return text;
  return text.replace(/&(?:#(\d+);|#x([\da-f]+);|(\w+);)?/gi, (entity, decimal, hex, name) => {
    if (typeof decimal === 'string') return decodeCodePoint(decimal, 10, entity);
    if (typeof hex === 'string') return decodeCodePoint(hex, 16, entity);
    const decoded = Object.hasOwn(entities, name) ? entities[name] : undefined;
    if (decoded === undefined) throw new XmlError(`unknown entity ${entity}`);
    return decoded;
  });
}

interface OpenElement {
  readonly name: string;
  readonly children: XmlElement[];
  text: string;
  readonly attributes?: ReadonlyMap<string, string>;
}

/**
 * SANY repeats the substitutions of an INSTANCE for each of its definitions, which can be most of
 * the document. Most other elements are the parts of locations, which have few distinct values.
 * Each distinct element with one of these names is therefore parsed once, and shared.
 */
const closingTagsOfRepeated: ReadonlyMap<string, string> = new Map(
  ['substs', 'column', 'line', 'filename', 'level', 'UID'].map((name) => [name, `</${name}>`]),
);

class RepeatedElements {
  readonly #parsed = new Map<string, XmlElement>();
  readonly #source: string;

  constructor(source: string) {
    this.#source = source;
  }

  /** Returns the element that starts at this offset and its end, unless it contains another. */
  at(start: number, name: string): { element: XmlElement; end: number } | undefined {
    const closingTag = closingTagsOfRepeated.get(name);
    if (closingTag === undefined) return undefined;
    const end = this.#source.indexOf(closingTag, start) + closingTag.length;
    if (end < start + closingTag.length) return undefined;
    const text = this.#source.slice(start, end);
    const known = this.#parsed.get(text);
    if (known !== undefined) return { element: known, end };
    if (text.includes(`<${name}`, 1) || text.includes('<!')) return undefined;
    const element = parseElements(text, openElement);
    this.#parsed.set(text, element);
    return { element, end };
  }
}

export function parseXml(source: string): XmlElement {
  return parseElements(source, openElement, new RepeatedElements(source));
}

/** A document type could give attributes default values, so skipping it would change the meaning. */
export function parseXmlWithAttributes(source: string): XmlElement {
  if (/<!(?!--|\[CDATA\[)/.test(source))
    throw new XmlError('a document type or an entity declaration is not allowed');
  return parseElements(source, (tag) => ({ ...openElement(tag), attributes: attributesOf(tag) }));
}

const openElement = (tag: string): OpenElement => ({ name: tagName(tag), children: [], text: '' });

function attributesOf(tag: string): Map<string, string> {
  const attributes = new Map<string, string>();
  const pattern = /\s+([^\s="']+)\s*=\s*(?:"([^"]*)"|'([^']*)')/y;
  const end = tag.trimEnd().length;
  pattern.lastIndex = tagName(tag).length;
  while (pattern.lastIndex < end) {
    const [, name, doubleQuoted, singleQuoted] = pattern.exec(tag) ?? [];
    if (name === undefined || attributes.has(name))
      throw new XmlError(`<${tagName(tag)}> has a malformed or repeated attribute`);
    // In XML, only a character reference keeps a line break or a tab in a value.
    attributes.set(name, decode((doubleQuoted ?? singleQuoted!).replaceAll(/\r\n|[\t\n\r]/g, ' ')));
  }
  return attributes;
}

function parseElements(
  source: string,
  open: (tag: string) => OpenElement,
  repeated?: RepeatedElements,
): XmlElement {
  const root: OpenElement = { name: '', children: [], text: '' };
  const stack: OpenElement[] = [root];
  let position = 0;
  for (;;) {
    const start = source.indexOf('<', position);
    const top = stack[stack.length - 1]!;
    if (start < 0) break;
    if (start > position) addText(top, decode(source.slice(position, start)));
    const markup = parseNonTagMarkup(source, start);
    if (markup !== undefined) {
      addText(top, markup.text);
      position = markup.end;
      continue;
    }
    position = tagEnd(source, start);
    const tag = source.slice(start + 1, position - 1);
    const shared = repeated?.at(start, tag);
    if (shared !== undefined) {
      top.children.push(shared.element);
      position = shared.end;
    } else if (tag.startsWith('/')) closeElement(stack, tag.slice(1).trim());
    else if (tag.endsWith('/')) top.children.push(open(tag.slice(0, -1)));
    else stack.push(open(tag));
  }
  const rootElement = root.children[0];
  if (stack.length > 1) throw new XmlError(`<${stack.at(-1)?.name}> is never closed`);
  if (!rootElement || root.children.length > 1)
    throw new XmlError('expected exactly one root element');
  return rootElement;
}

function addText(element: OpenElement, text: string): void {
  if (element.children.length === 0) element.text += text;
}

const sections = [
  { begin: '<![CDATA[', end: ']]>', isText: true },
  { begin: '<!--', end: '-->', isText: false },
  { begin: '<?', end: '?>', isText: false },
] as const;

/**
 * Parses markup that is not a tag. Returns its text, which is empty except for a CDATA section, and
 * its end offset.
 */
function parseNonTagMarkup(
  source: string,
  start: number,
): { text: string; end: number } | undefined {
  const next = source[start + 1];
  if (next !== '!' && next !== '?') return undefined;
  const section = sections.find(({ begin }) => source.startsWith(begin, start));
  if (section !== undefined) {
    const from = start + section.begin.length;
    const end = source.indexOf(section.end, from);
    if (end < 0) throw new XmlError(`${section.begin} at ${start} never ends`);
    return { text: section.isText ? source.slice(from, end) : '', end: end + section.end.length };
  }
  return { text: '', end: documentTypeEnd(source, start) };
}

/** A document type may contain declarations in brackets: `<!DOCTYPE a [ <!ENTITY b "c"> ]>`. */
function documentTypeEnd(source: string, start: number): number {
  const end = tagEnd(source, start);
  const bracket = source.indexOf('[', start);
  if (bracket < 0 || bracket > end) return end;
  const close = /\]\s*>/g;
  close.lastIndex = bracket;
  if (close.exec(source) === null) throw new XmlError(`a document type at ${start} never ends`);
  return close.lastIndex;
}

const tagPattern = /[^"'>]*(?:(?:"[^"]*"|'[^']*')[^"'>]*)*>/y;

/** The offset just after the `>` that ends the tag. An attribute value may also contain `>`. */
function tagEnd(source: string, start: number): number {
  tagPattern.lastIndex = start;
  if (!tagPattern.test(source)) throw new XmlError(`a tag at ${start} never ends`);
  return tagPattern.lastIndex;
}

function tagName(tag: string): string {
  const whitespaceIndex = tag.search(/\s/);
  return whitespaceIndex < 0 ? tag : tag.slice(0, whitespaceIndex);
}

function closeElement(stack: OpenElement[], name: string): void {
  const element = stack.pop();
  const parent = stack.at(-1);
  if (!element || !parent || element.name !== name)
    throw new XmlError(`</${name}> has no matching start tag`);
  // The copy drops the array's spare capacity, which adds up in a large tree.
  const closed = { name, children: element.children.slice(), text: element.text };
  const { attributes } = element;
  parent.children.push(attributes === undefined ? closed : { ...closed, attributes });
}

/** The first child with this name. */
export function child(element: XmlElement, name: string): XmlElement | undefined {
  return element.children.find((each) => each.name === name);
}

/** The text of the first child with this name, or ''. */
export function childText(element: XmlElement, name: string): string {
  return child(element, name)?.text ?? '';
}
