/**
 * A small pretty-printer for generated code. A `Doc` is a document to lay out: plain text, a
 * concatenation, a bracketed list or a union type. The layout follows Prettier's, with single
 * quotes and at most 100 columns: a list stays on one line if it fits, and otherwise has one
 * element per line.
 */
export type Doc = string | readonly Doc[] | ListDoc | UnionDoc;

interface ListDoc {
  readonly kind: 'list';
  readonly open: string;
  readonly parts: readonly Doc[];
  readonly close: string;
  /** Whether the one-line form has spaces inside its brackets, as in `{ a, b }`. */
  readonly spaced: boolean;
  readonly separator: string;
}

interface UnionDoc {
  readonly kind: 'union';
  readonly parts: readonly Doc[];
}

const widthMax = 100;

export function list(
  open: string,
  parts: readonly Doc[],
  close: string,
  options: { readonly spaced?: boolean; readonly separator?: string } = {},
): Doc {
  const { spaced = false, separator = ',' } = options;
  return { kind: 'list', open, parts, close, spaced, separator };
}

const isDocArray = (doc: Doc): doc is readonly Doc[] => Array.isArray(doc);

function renderFlat(doc: Doc): string {
  if (typeof doc === 'string') return doc;
  if (isDocArray(doc)) return doc.map(renderFlat).join('');
  if (doc.kind === 'union') return doc.parts.map(renderFlat).join(' | ');
  const { open, parts, close, spaced, separator } = doc;
  if (parts.length === 0) return open + close;
  const space = spaced ? ' ' : '';
  return `${open}${space}${parts.map(renderFlat).join(`${separator} `)}${space}${close}`;
}

/**
 * Renders a doc that starts at `column` of a line indented by `indent`. `reservedColumns` is the number of
 * columns to reserve for the text that follows it.
 */
export function renderDoc(doc: Doc, indent: number, column: number, reservedColumns = 1): string {
  const oneLine = renderFlat(doc);
  if (column + oneLine.length + reservedColumns <= widthMax || typeof doc === 'string')
    return oneLine;
  if (isDocArray(doc)) return renderSequence(doc, indent, column, reservedColumns);
  const pad = ' '.repeat(indent + 2);
  if (doc.kind === 'union') {
    const parts = doc.parts.map((each) => `${pad}| ${renderDoc(each, indent + 4, indent + 4)}`);
    return `\n${parts.join('\n')}`;
  }
  const { open, parts, close, separator } = doc;
  const lastElement = inlineLastElement(doc);
  if (lastElement !== undefined) {
    const prefix = `${open}${parts
      .slice(0, -1)
      .map((each) => `${renderFlat(each)}, `)
      .join('')}`;
    return `${prefix}${renderDoc(lastElement, indent, column + prefix.length, reservedColumns + close.length)}${close}`;
  }
  const trailingSeparator = open.endsWith('<') ? '' : separator;
  const rows = parts.map((each, index) => {
    const text = renderDoc(each, indent + 2, indent + 2);
    const end = index < parts.length - 1 ? separator : trailingSeparator;
    // A union that is broken over lines indents its own bars, so one level of indentation is
    // removed.
    const unindented = text.startsWith('\n') ? text.slice(1).replace(/^ {2}/gm, '') : pad + text;
    return `${unindented}${end}`;
  });
  return `${open}\n${rows.join('\n')}\n${' '.repeat(indent)}${close}`;
}

/**
 * Returns the last element if it can start on the line of the opening bracket. That is the case for
 * an array or object that is a call's last argument and follows only plain text, and for an object
 * type that is the only type argument.
 */
function inlineLastElement({ open, parts }: ListDoc): Doc | undefined {
  const last = parts.at(-1);
  if (last === undefined) return undefined;
  if (typeof last === 'string' || isDocArray(last) || last.kind === 'union') return undefined;
  if (open.endsWith('<')) return parts.length === 1 && last.open === '{' ? last : undefined;
  if (!open.endsWith('(')) return undefined;
  const isArrayOrObject = last.open === '[' || last.open === '{';
  return isArrayOrObject && parts.slice(0, -1).every((each) => typeof each === 'string')
    ? last
    : undefined;
}

function renderSequence(
  docs: readonly Doc[],
  indent: number,
  startColumn: number,
  reservedColumns: number,
): string {
  let text = '';
  let column = startColumn;
  for (const [index, each] of docs.entries()) {
    const remainingLength = docs
      .slice(index + 1)
      .map(renderFlat)
      .join('').length;
    const piece = renderDoc(each, indent, column, Math.min(remainingLength, 3) + reservedColumns);
    const lines = piece.split('\n');
    column = lines.length > 1 ? lines.at(-1)!.length : column + piece.length;
    text += piece;
  }
  return text;
}
