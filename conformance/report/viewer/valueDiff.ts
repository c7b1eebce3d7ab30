/**
 * Computes the structural difference of two values in TLA+ text. Records are compared by field, and
 * sets by element.
 */

export interface Entry<T> {
  /** The key with its arrow, or '' in a set or sequence. */
  readonly label: string;
  readonly value: T;
}

export interface Composite<T> {
  readonly open: string;
  readonly close: string;
  readonly separator: string;
  readonly entries: readonly Entry<T>[];
}

export type Diff =
  | { readonly kind: 'same' | 'added' | 'removed'; readonly text: string }
  | { readonly kind: 'replaced'; readonly before: string; readonly after: string }
  | ({ readonly kind: 'nested' } & Composite<Diff>);

const punctuation = /"(?:\\.|[^"\\])*"?|\|->|:>|@@|<<|>>|[{}[\](),]/g;
const brackets = new Map([
  ['{', '}'],
  ['[', ']'],
  ['(', ')'],
  ['<<', '>>'],
]);
const closers = new Set(brackets.values());
/** Each level scans its text again, so values nested deeper than this are compared as a whole. */
const depthMax = 16;

/** Splits one level of a value. Undefined for a scalar, and for text that is cut off. */
export function splitValue(text: string): Composite<string> | undefined {
  const open = text.startsWith('<<') ? '<<' : text.charAt(0);
  const close = brackets.get(open);
  if (close === undefined) return undefined;
  const separator = open === '(' ? ' @@' : ',';
  const entries: Entry<string>[] = [];
  let depth = 0;
  let start = open.length;
  let label = '';
  for (const { 0: token, index } of text.matchAll(punctuation)) {
    if (brackets.has(token)) depth += 1;
    else if (closers.has(token)) depth -= 1;
    const end = index + token.length;
    if (depth === 1 && (token === '|->' || token === ':>')) {
      label += `${text.slice(start, index).trim()} ${token} `;
      start = end;
    } else if (depth === 0 || (depth === 1 && token === separator.trim())) {
      const value = text.slice(start, index).trim();
      if (value !== '' || label !== '') entries.push({ label, value });
      label = '';
      start = end;
    }
    if (depth === 0)
      return token === close && end === text.length
        ? { open, close, separator, entries }
        : undefined;
  }
  return undefined;
}

export function valueDiff(before: string, after: string, depth = 0): Diff {
  if (before === after) return { kind: 'same', text: after };
  const [old, current] = depth < depthMax ? [splitValue(before), splitValue(after)] : [];
  if (old === undefined || old.open !== current?.open) return { kind: 'replaced', before, after };
  const diffEntries = current.open === '<<' ? diffByPosition : diffByKey;
  return {
    ...current,
    kind: 'nested',
    entries: diffEntries(old.entries, current.entries, depth + 1),
  };
}

type Entries = readonly Entry<string>[];

function leafEntry(
  kind: 'same' | 'added' | 'removed',
  { label, value }: Entry<string>,
): Entry<Diff> {
  return { label, value: { kind, text: value } };
}

function diffEntry(
  old: Entry<string> | undefined,
  current: Entry<string>,
  depth: number,
): Entry<Diff> {
  if (old === undefined) return leafEntry('added', current);
  return { label: current.label, value: valueDiff(old.value, current.value, depth) };
}

function diffByKey(before: Entries, after: Entries, depth: number): Entry<Diff>[] {
  const keyOf = ({ label, value }: Entry<string>): string => label || value;
  const old = new Map(before.map((entry) => [keyOf(entry), entry]));
  const remaining = new Set(after.map(keyOf));
  return [
    ...before
      .filter((entry) => !remaining.has(keyOf(entry)))
      .map((entry) => leafEntry('removed', entry)),
    ...after.map((entry) => diffEntry(old.get(keyOf(entry)), entry, depth)),
  ];
}

/** Aligns the common suffix, so that removing a queue's head does not mark every element. */
function diffByPosition(before: Entries, after: Entries, depth: number): Entry<Diff>[] {
  const shorter = Math.min(before.length, after.length);
  let commonPrefixLength = 0;
  while (
    commonPrefixLength < shorter &&
    before[commonPrefixLength]?.value === after[commonPrefixLength]?.value
  )
    commonPrefixLength += 1;
  let commonSuffixLength = 0;
  while (
    commonPrefixLength + commonSuffixLength < shorter &&
    before.at(-1 - commonSuffixLength)?.value === after.at(-1 - commonSuffixLength)?.value
  )
    commonSuffixLength += 1;
  const old = before.slice(0, before.length - commonSuffixLength);
  const current = after.slice(0, after.length - commonSuffixLength);
  return [
    ...current.map((entry, index) => diffEntry(old[index], entry, depth)),
    ...old.slice(current.length).map((entry) => leafEntry('removed', entry)),
    ...after.slice(current.length).map((entry) => leafEntry('same', entry)),
  ];
}
