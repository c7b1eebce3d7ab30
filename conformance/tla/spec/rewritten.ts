// Builds expressions that are not in the XML that SANY, the TLA+ parser, exports. Each has a tree
// for the engine and a text for TLC. The text is the concatenation of its span's `parts`, which are
// literal strings and other spans.

import { spanOf, type Definition, type Rewritten, type Span } from './syntax.ts';
import type { XmlElement } from './xml.ts';

type TextParts = NonNullable<Span['parts']>;

export const node = (name: string, children: readonly XmlElement[], text = ''): XmlElement => ({
  name,
  children,
  text,
});

export const rewritten = (element: XmlElement, span: Span, parts: TextParts): Rewritten => ({
  ...element,
  span: { ...span, parts },
});

export const joinSpans = (items: readonly XmlElement[], separator: string): TextParts =>
  items.flatMap((each, i) => (i === 0 ? [spanOf(each)] : [separator, spanOf(each)]));

/** A call of a definition that is visible in the root module. */
export function callOf(
  { id, name, level, span }: Definition,
  args: readonly XmlElement[] = [],
  callSpan: Span = span,
): XmlElement {
  const operator = node('operator', [node('UserDefinedOpKindRef', [node('UID', [], id)])]);
  const call = node('OpApplNode', [
    node('level', [], `${level}`),
    operator,
    node('operands', args),
  ]);
  return rewritten(
    call,
    callSpan,
    args.length === 0 ? [name] : [name, '(', ...joinSpans(args, ', '), ')'],
  );
}

/**
 * Returns a copy of `parent` in which its operand or body `oldChild` is replaced. The copy has the
 * location of the replacement.
 */
export function replaceChild(
  parent: XmlElement,
  oldChild: XmlElement,
  replacement: XmlElement,
): XmlElement {
  const children = parent.children.map((list) => ({
    ...list,
    children: list.children.map((each) => (each === oldChild ? replacement : each)),
  }));
  const [parentSpan, oldSpan] = [spanOf(parent), spanOf(oldChild)];
  const replacementSpan = { ...oldSpan, parts: ['(', spanOf(replacement), ')'] };
  const otherRewrittenSpans = parentSpan.parts
    ?.filter((each) => typeof each !== 'string')
    .filter((each) => each.parts !== undefined && comparePositions(each, oldSpan) !== 0);
  const { parts: _, ...originalSpan } = parentSpan;
  return rewritten(
    { ...parent, children },
    spanOf(replacement),
    spliceSpans(originalSpan, [...(otherRewrittenSpans ?? []), replacementSpan]),
  );
}

const comparePositions = (a: Span, b: Span): number => a.line - b.line || a.column - b.column;

/**
 * The text of `parentSpan`, in which the spans of its rewritten descendants replace the original
 * text.
 */
export function spliceSpans(parentSpan: Span, changedSpans: readonly Span[]): TextParts {
  const parts: Span[] = [];
  let rest = parentSpan;
  for (const each of changedSpans.toSorted(comparePositions)) {
    parts.push({ ...rest, endLine: each.line, endColumn: each.column - 1 }, each);
    rest = { ...rest, line: each.endLine, column: each.endColumn + 1 };
  }
  return [...parts, rest];
}
