// Builds expressions that are not in SANY's export. Each has a tree for the engine and a text for TLC.

import { spanOf, type Definition, type Rewritten, type Span } from './syntax.ts';
import type { XmlElement } from './xml.ts';

type Parts = NonNullable<Span['parts']>;

export const node = (name: string, children: readonly XmlElement[], text = ''): XmlElement => ({
  name,
  children,
  text,
});

export const rewritten = (element: XmlElement, span: Span, parts: Parts): Rewritten => ({
  ...element,
  span: { ...span, parts },
});

export const joinSpans = (items: readonly XmlElement[], separator: string): Parts =>
  items.flatMap((each, i) => (i === 0 ? [spanOf(each)] : [separator, spanOf(each)]));

/** A call of a definition that is visible in the root module. */
export function callOf(
  { id, name, level, span }: Definition,
  args: readonly XmlElement[] = [],
  at: Span = span,
): XmlElement {
  const operator = node('operator', [node('UserDefinedOpKindRef', [node('UID', [], id)])]);
  const call = node('OpApplNode', [
    node('level', [], `${level}`),
    operator,
    node('operands', args),
  ]);
  return rewritten(
    call,
    at,
    args.length === 0 ? [name] : [name, '(', ...joinSpans(args, ', '), ')'],
  );
}

/**
 * Returns a copy of `whole` in which the operand or body `part` is replaced. The copy has the
 * location of the replacement.
 */
export function replaceChild(
  whole: XmlElement,
  part: XmlElement,
  replacement: XmlElement,
): XmlElement {
  const children = whole.children.map((list) => ({
    ...list,
    children: list.children.map((each) => (each === part ? replacement : each)),
  }));
  const [outer, old] = [spanOf(whole), spanOf(part)];
  const inner = { ...old, parts: ['(', spanOf(replacement), ')'] };
  const pieces = outer.parts
    ?.filter((each) => typeof each !== 'string')
    .filter((each) => each.parts !== undefined && comparePositions(each, old) !== 0);
  const { parts: _, ...plain } = outer;
  return rewritten(
    { ...whole, children },
    spanOf(replacement),
    spliceSpans(plain, [...(pieces ?? []), inner]),
  );
}

const comparePositions = (a: Span, b: Span): number => a.line - b.line || a.column - b.column;

/** The text of `whole` with its rewritten descendants in place. */
export function spliceSpans(whole: Span, changed: readonly Span[]): Parts {
  const parts: Span[] = [];
  let rest = whole;
  for (const each of changed.toSorted(comparePositions)) {
    parts.push({ ...rest, endLine: each.line, endColumn: each.column - 1 }, each);
    rest = { ...rest, line: each.endLine, column: each.endColumn + 1 };
  }
  return [...parts, rest];
}
