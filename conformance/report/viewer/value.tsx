/** Renders values in TLA+ text, wrapping lines between their entries and marking differences. */
import type { ComponentChildren, VNode } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { truncateText } from './markup.ts';
import type { ChangeView } from '../views/reportPage.ts';
import { splitValue, valueDiff, type Composite, type Diff, type Entry } from './valueDiff.ts';

const unwrappedLengthMax = 24;
const entriesMax = 40;
const entryTextMax = 2_000;

interface RenderOptions {
  /** Shows only this value's side of the difference, without the removed parts. */
  readonly isComparison: boolean;
  /** Undefined once the whole value is shown. */
  readonly expand: (() => void) | undefined;
}

function expandButton(label: string, { expand }: RenderOptions): VNode {
  return (
    <button type="button" class="link" onClick={expand}>
      … {label}
    </button>
  );
}

/**
 * Keeps each field name on one line with its `|->`, inside which browsers would otherwise break.
 */
function keepFieldsUnbroken(text: string): ComponentChildren {
  if (text.length <= unwrappedLengthMax) return text;
  return text
    .split(/(\w{1,12} \|->(?: [\w"]{1,8}(?![\w"]))?)/)
    .map((part, index) => (index % 2 === 0 ? part : <span class="field">{part}</span>));
}

function renderText(text: string, options: RenderOptions): ComponentChildren {
  if (text.length <= entryTextMax) return keepFieldsUnbroken(text);
  return options.expand ? [text.slice(0, entryTextMax), expandButton('show all', options)] : text;
}

function renderEntry(
  { label, value: diff }: Entry<Diff>,
  options: RenderOptions,
): ComponentChildren {
  const Added = options.isComparison ? 'mark' : 'ins';
  switch (diff.kind) {
    case 'same':
      return renderText(label + diff.text, options);
    case 'added':
      return <Added>{renderText(label + diff.text, options)}</Added>;
    case 'removed':
      return <del>{renderText(label + diff.text, options)}</del>;
    case 'replaced':
      return (
        <>
          {label}
          {!options.isComparison && <del>{renderText(diff.before, options)}</del>}
          <Added>{renderText(diff.after, options)}</Added>
        </>
      );
    case 'nested':
      return [label, renderComposite(diff, options)];
  }
}

function renderComposite(
  { open, close, separator, entries }: Composite<Diff>,
  options: RenderOptions,
): ComponentChildren {
  const candidates = entries.filter(
    ({ value }) => !options.isComparison || value.kind !== 'removed',
  );
  // Differences are shown even if they lie beyond the limit on entries.
  const visible =
    options.expand === undefined
      ? candidates
      : candidates
          .filter(({ value }, index) => index < entriesMax || value.kind !== 'same')
          .slice(0, 2 * entriesMax);
  const items = visible.map((entry) => renderEntry(entry, options));
  if (visible.length < candidates.length)
    items.push(expandButton(`${candidates.length - visible.length} more`, options));
  if (items.length === 0) return open + close;
  return items.map((item, index) => [
    index > 0 && ' ',
    <span class={typeof item === 'string' && item.length <= unwrappedLengthMax ? 'field' : 'entry'}>
      {index === 0 && open}
      {item}
      {index === items.length - 1 ? close : separator}
    </span>,
  ]);
}

function unchangedDiff(text: string): Diff {
  const parts = text.length > unwrappedLengthMax ? splitValue(text) : undefined;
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
    const value = other === text ? unchangedDiff(text) : valueDiff(other, text);
    const expand = expandedText === text ? undefined : () => setExpandedText(text);
    return <code class="value">{renderEntry({ label: '', value }, { isComparison, expand })}</code>;
  }, [text, other, isComparison, expandedText]);
}

/** One changed part of a variable, on one line. */
export function Change({ change }: { readonly change: ChangeView }): VNode {
  const { at, before, after, isElement } = change;
  const sign = after === undefined ? '−' : isElement ? '+' : '=';
  return (
    <code class="change">
      <span class="muted">
        {at} {sign}
      </span>{' '}
      {truncateText(after ?? before ?? '', 300)}
    </code>
  );
}
