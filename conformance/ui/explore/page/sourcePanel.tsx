/**
 * The panel that shows the spec's source at the selected action or invariant, with its false guards
 * marked.
 */
import type { ComponentChildren, VNode } from 'preact';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { Span } from '../../../tla/spec/syntax.ts';
import type { NodeView, PathStep } from '../api.ts';
import { Panel } from './panel.tsx';
import { columnsOn } from '../spanText.ts';
import { highlightLines, type Token } from './sourceText.ts';

export type Modules = ReadonlyMap<string, readonly string[]>;

/** What the user has selected to see in the source. */
export interface Subject {
  /** An action or an invariant. */
  readonly name: string;
  /** The false guard to scroll to. */
  readonly guard?: Span;
}

export const lineHeight = 18;
const blockLines = 16;

export const spanKey = ({ module, line, column, endLine, endColumn }: Span): string =>
  [module, line, column, endLine, endColumn].join();

interface Highlight {
  readonly definition?: Span | undefined;
  /** The span to scroll to. */
  readonly target?: Span | undefined;
  readonly markedSpans: readonly Span[];
  readonly tone?: 'bad' | 'warn';
  readonly legend?: string;
}

function highlightOf(
  { actions, invariants, step }: NodeView,
  subject: Subject | undefined,
  forbiddenBy: SourcePanelProps['falseGuards'],
): Highlight {
  const invariant = invariants.find(({ name }) => name === subject?.name);
  if (invariant) {
    const { name, span, result, falsePart } = invariant;
    const target = falsePart?.span ?? span;
    const markedSpans = 'value' in result && result.value === 'FALSE' ? [target] : [];
    return {
      definition: span,
      target,
      markedSpans,
      tone: 'bad',
      legend: `${name} is violated`,
    };
  }
  const action = actions.find(({ name }) => name === (subject?.name ?? step?.action)) ?? actions[0];
  if (subject === undefined && forbiddenBy !== undefined) {
    const markedSpans = forbiddenBy.map(({ span }) => span);
    const legend = `${step?.action}: false guard`;
    return { definition: action?.span, target: markedSpans[0], markedSpans, tone: 'bad', legend };
  }
  if (action === undefined || action.name !== subject?.name)
    return { definition: action?.span, target: action?.span, markedSpans: [] };
  const { name, span: definition, isEnabled, falseGuards } = action;
  const guards = new Map(falseGuards.map(({ span }) => [spanKey(span), span]));
  const markedSpans = [...guards.values()];
  if (isEnabled)
    return {
      definition,
      target: definition,
      markedSpans,
      tone: 'warn',
      legend: `${name}: false for other arguments`,
    };
  const target =
    (subject.guard && guards.get(spanKey(subject.guard))) ?? markedSpans[0] ?? definition;
  return { definition, target, markedSpans, tone: 'bad', legend: `${name}: false guard` };
}

function highlighted(tokens: readonly Token[], from = 0, to = Infinity): ComponentChildren[] {
  let offset = 0;
  return tokens.map(({ text, kind }) => {
    const part = text.slice(Math.max(0, from - offset), Math.max(0, to - offset));
    offset += text.length;
    return kind === undefined || part === '' ? part : <span class={kind}>{part}</span>;
  });
}

function withMarks(
  tokens: readonly Token[],
  ranges: [number, number][],
  tone: Highlight['tone'],
): ComponentChildren[] {
  const parts: ComponentChildren[] = [];
  let renderedUpTo = 0;
  for (const [from, to] of ranges.sort(([a], [b]) => a - b)) {
    if (to <= renderedUpTo) continue;
    parts.push(
      highlighted(tokens, renderedUpTo, from),
      <mark class={tone}>{highlighted(tokens, Math.max(from, renderedUpTo), to)}</mark>,
    );
    renderedUpTo = to;
  }
  return [...parts, highlighted(tokens, renderedUpTo)];
}

interface BlockProps extends Pick<Highlight, 'definition' | 'markedSpans'> {
  readonly lines: readonly (readonly Token[])[];
  readonly from: number;
  readonly tone: Highlight['tone'];
}

/**
 * A block of lines, which is rendered again only if its highlighted spans change, and laid out only
 * when in view.
 */
function Block({ lines, from, definition, markedSpans, tone }: BlockProps): VNode {
  const line = (tokens: readonly Token[], offset: number): VNode => {
    const number = from + offset + 1;
    const covers = (span: Span): boolean => span.line <= number && number <= span.endLine;
    const ranges = markedSpans.filter(covers).map((span) => columnsOn(span, number));
    return (
      <span data-line={number} class={definition && covers(definition) ? 'selected' : undefined}>
        {withMarks(tokens, ranges, tone)}
      </span>
    );
  };
  return useMemo(() => {
    const ownLines = lines.slice(from, from + blockLines);
    return <span style={`height:${ownLines.length * lineHeight}px`}>{ownLines.map(line)}</span>;
  }, [
    lines,
    definition && spanKey(definition),
    markedSpans.map((span) => spanKey(span) + tone).join(),
  ]);
}

interface SourcePanelProps {
  readonly modules: Modules;
  readonly view: NodeView;
  readonly subject: Subject | undefined;
  /** Those of the current step, if the spec forbids it. */
  readonly falseGuards: PathStep['falseGuards'];
}

export function SourcePanel({ modules, view, subject, falseGuards }: SourcePanelProps): VNode {
  const highlight = useMemo(
    () => highlightOf(view, subject, falseGuards),
    [view, subject, falseGuards],
  );
  const { definition, target, markedSpans, tone, legend } = highlight;
  const [moduleChoice, setChosen] = useState<{ module: string; forHighlight: Highlight }>();
  const names = [...modules.keys()];
  const module =
    moduleChoice?.forHighlight === highlight
      ? moduleChoice.module
      : (target?.module ?? names[0] ?? '');
  const lines = useMemo(() => highlightLines(modules.get(module) ?? []), [modules, module]);
  const width = useMemo(
    () => (modules.get(module) ?? []).reduce((most, text) => Math.max(most, text.length), 0),
    [lines],
  );
  const blocks = Array.from({ length: Math.ceil(lines.length / blockLines) }, (_, index) => {
    const from = index * blockLines;
    const overlapsBlock = (span: Span | undefined): boolean =>
      span?.module === module && span.line <= from + blockLines && from < span.endLine;
    return (
      <Block
        lines={lines}
        from={from}
        definition={overlapsBlock(definition) ? definition : undefined}
        markedSpans={markedSpans.filter(overlapsBlock)}
        tone={tone}
      />
    );
  });
  const scroller = useRef<HTMLPreElement>(null);
  const targetLine = target?.module === module ? target.line : 0;
  useLayoutEffect(() => {
    scroller.current!.scrollTop = (targetLine - 5) * lineHeight;
  }, [module, targetLine, subject]);

  const tools = (
    <>
      {markedSpans.length > 0 && <span class={`badge ${tone}`}>{legend}</span>}
      <select
        aria-label="Module"
        value={module}
        onChange={({ currentTarget }) =>
          setChosen({ module: currentTarget.value, forHighlight: highlight })
        }
      >
        {names.map((name) => (
          <option value={name}>{name}.tla</option>
        ))}
      </select>
    </>
  );
  return (
    <Panel title="Source" tools={tools}>
      <pre class="panel-body" tabIndex={0} ref={scroller}>
        <code style={`min-width:${width + 9}ch`}>{blocks}</code>
      </pre>
    </Panel>
  );
}
