/** Renders values in TLA+ text, wrapping lines between their entries and marking differences. */
import type { ComponentChildren, VNode } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { shortened } from '../html/markup.ts';
import type { ShownChange } from '../reportPage.ts';
import type { Composite, Diff, Entry } from './valueDiff.ts';
import { splitValue, valueDiff } from './valueDiff.ts';

const unbrokenMax = 24;
const entriesMax = 40;
const entryTextMax = 2_000;

interface Rendering {
  /** Shows only this value's side of the difference, without the removed parts. */
  readonly isComparison: boolean;
  /** Undefined once the whole value is shown. */
  readonly expand: (() => void) | undefined;
}

function more(label: string, { expand }: Rendering): VNode {
  return (
    <button type="button" class="link" onClick={expand}>
      … {label}
    </button>
  );
}

/**
 * Keeps each field name on one line with its `|->`, inside which browsers would otherwise break.
 */
function withWholeFields(text: string): ComponentChildren {
  if (text.length <= unbrokenMax) return text;
  return text
    .split(/(\w{1,12} \|->(?: [\w"]{1,8}(?![\w"]))?)/)
    .map((part, index) => (index % 2 === 0 ? part : <span class="field">{part}</span>));
}

function limited(text: string, rendering: Rendering): ComponentChildren {
  if (text.length <= entryTextMax) return withWholeFields(text);
  return rendering.expand ? [text.slice(0, entryTextMax), more('show all', rendering)] : text;
}

function marked({ label, value: diff }: Entry<Diff>, rendering: Rendering): ComponentChildren {
  const Added = rendering.isComparison ? 'mark' : 'ins';
  switch (diff.kind) {
    case 'same':
      return limited(label + diff.text, rendering);
    case 'added':
      return <Added>{limited(label + diff.text, rendering)}</Added>;
    case 'removed':
      return <del>{limited(label + diff.text, rendering)}</del>;
    case 'replaced':
      return (
        <>
          {label}
          {!rendering.isComparison && <del>{limited(diff.before, rendering)}</del>}
          <Added>{limited(diff.after, rendering)}</Added>
        </>
      );
    case 'nested':
      return [label, composite(diff, rendering)];
  }
}

function composite(
  { open, close, separator, entries }: Composite<Diff>,
  rendering: Rendering,
): ComponentChildren {
  const own = entries.filter(({ value }) => !rendering.isComparison || value.kind !== 'removed');
  // Differences are shown even if they lie beyond the limit on entries.
  const shown =
    rendering.expand === undefined
      ? own
      : own
          .filter(({ value }, index) => index < entriesMax || value.kind !== 'same')
          .slice(0, 2 * entriesMax);
  const items = shown.map((entry) => marked(entry, rendering));
  if (shown.length < own.length) items.push(more(`${own.length - shown.length} more`, rendering));
  if (items.length === 0) return open + close;
  return items.map((item, index) => [
    index > 0 && ' ',
    <span class={typeof item === 'string' && item.length <= unbrokenMax ? 'field' : 'entry'}>
      {index === 0 && open}
      {item}
      {index === items.length - 1 ? close : separator}
    </span>,
  ]);
}

function unchanged(text: string): Diff {
  const parts = text.length > unbrokenMax ? splitValue(text) : undefined;
  if (parts === undefined) return { kind: 'same', text };
  const entries = parts.entries.map(({ label, value }): Entry<Diff> => ({
    label,
    value: { kind: 'same', text: value },
  }));
  return { ...parts, kind: 'nested', entries };
}

interface ValueProps {
  readonly text: string;
  /** The previous value: removed parts are struck out and new ones highlighted. */
  readonly before?: string | undefined;
  /** A value to compare with. Parts that it lacks are marked. Takes precedence over `before`. */
  readonly versus?: string | undefined;
}

export function Value({ text, before, versus }: ValueProps): VNode {
  const [expandedText, setExpandedText] = useState<string>();
  const other = versus ?? before ?? text;
  const isComparison = versus !== undefined;
  return useMemo(() => {
    const value = other === text ? unchanged(text) : valueDiff(other, text);
    const expand = expandedText === text ? undefined : () => setExpandedText(text);
    return <code class="value">{marked({ label: '', value }, { isComparison, expand })}</code>;
  }, [text, other, isComparison, expandedText]);
}

/** One changed part of a variable, on one line. */
export function Change({ change }: { readonly change: ShownChange }): VNode {
  const { at, before, after, isElement } = change;
  const sign = after === undefined ? '−' : isElement ? '+' : '=';
  return (
    <code class="change">
      <span class="muted">
        {at} {sign}
      </span>{' '}
      {shortened(after ?? before ?? '', 300)}
    </code>
  );
}
