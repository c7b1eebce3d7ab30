/** The panel that shows the current branch, with a column for each watched expression. */
import type { VNode } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import type { RowRange } from '../../../report/viewer/diagram.tsx';
import { LassoNote } from '../../../report/viewer/stepper.tsx';
import { TraceList, type TraceColumn } from '../../../report/viewer/traceList.tsx';
import { Value } from '../../../report/viewer/value.tsx';
import { useStored } from '../../../report/viewer/useStored.ts';
import { messageOf, type Evaluation, type NodeId } from '../api.ts';
import type { KnownBranch } from './browserHistory.ts';
import { Panel, type PanelProps } from './panel.tsx';

type Lookup = (expression: string, step: number) => Evaluation | undefined;

/** Evaluates the expressions in the visible steps and the current step, and caches the results. */
function useEvaluations(
  { navigation, snapshot }: PanelProps,
  expressions: readonly string[],
  range: RowRange,
): Lookup {
  const {
    overview,
    branch: { steps },
    current,
  } = snapshot;
  const results = useMemo(
    () => new Map<string, Evaluation | undefined>(),
    [overview.revision, overview.error],
  );
  const [, setResponseCount] = useState(0);
  const keyOf = (expression: string, node: NodeId | undefined): string => `${node} ${expression}`;
  const request = async (expression: string): Promise<void> => {
    const wanted = new Set(
      [...steps.slice(range.from, range.to), ...steps.slice(current, current + 1)].map(
        ({ node }) => node,
      ),
    );
    const nodes = [...wanted].filter((node) => !results.has(keyOf(expression, node)));
    if (nodes.length === 0) return;
    for (const node of nodes) results.set(keyOf(expression, node), undefined);
    const values = await navigation.api
      .evaluate({ expression, nodes })
      .catch((error: unknown) => nodes.map(() => ({ error: messageOf(error) })));
    nodes.forEach((node, index) => results.set(keyOf(expression, node), values[index]));
    setResponseCount((count) => count + 1);
  };
  useEffect(() => {
    for (const expression of expressions) void request(expression);
  }, [results, expressions, range, steps, current]);
  return (expression, step) => results.get(keyOf(expression, steps[step]?.node));
}

function BranchChoice({ navigation, snapshot: { overview, branches, branch } }: PanelProps): VNode {
  if (branches.length < 2)
    return <span class="muted">Go back and take another step to branch</span>;
  const origin = ({ steps, forkIndex: fork, route }: KnownBranch): string =>
    fork > 0
      ? `${steps[fork]?.action ?? 'fork'} at step ${fork + 1}`
      : (overview.scenarios[route.scenario ?? -1]?.title ?? 'from the start');
  return (
    <select
      aria-label="Branch"
      value={branches.indexOf(branch)}
      onChange={({ currentTarget }) => navigation.switchBranch(currentTarget.selectedIndex)}
    >
      {branches.map((each, index) => (
        <option value={index}>
          Branch {index + 1} of {branches.length}: {origin(each)}
        </option>
      ))}
    </select>
  );
}

export function TracePanel(props: PanelProps): VNode {
  const { overview, branch, current } = props.snapshot;
  const [edits, setEdits] = useStored(`watches:${overview.title}`, {
    added: [] as string[],
    removed: [] as string[],
  });
  const watches = [...new Set([...overview.watches, ...edits.added])].filter(
    (text) => !edits.removed.includes(text),
  );
  const [draft, setDraft] = useState('');
  const [range, setRange] = useState<RowRange>({ from: 0, to: 0 });
  const resultOf = useEvaluations(props, watches, range);

  const add = (event: Event): void => {
    event.preventDefault();
    const expression = draft.trim();
    if (expression !== '')
      setEdits({
        added: [...edits.added, expression],
        removed: edits.removed.filter((text) => text !== expression),
      });
    setDraft('');
  };
  const remove = (expression: string): void => {
    setEdits({
      added: edits.added.filter((text) => text !== expression),
      removed: overview.watches.filter(
        (text) => text === expression || edits.removed.includes(text),
      ),
    });
    document.getElementById('expression')?.focus();
  };
  const column = (title: string): TraceColumn => ({
    title,
    cell(step) {
      const result = resultOf(title, step);
      return result && ('value' in result ? result.value : 'error');
    },
  });
  const watch = (expression: string): VNode => {
    const result = resultOf(expression, current) ?? { value: '…' };
    return (
      <li key={expression}>
        <code class="muted">{expression}</code>
        {'value' in result ? (
          <Value text={result.value} />
        ) : (
          <code class="value bad">{result.error}</code>
        )}
        <button
          type="button"
          class="link"
          aria-label={`Remove ${expression}`}
          onClick={() => remove(expression)}
        >
          Remove
        </button>
      </li>
    );
  };
  return (
    <Panel title="Trace" tools={<BranchChoice {...props} />}>
      {branch.steps.length === 0 ? (
        <p class="panel-body muted">No steps yet.</p>
      ) : (
        <TraceList
          id="steps"
          steps={branch.steps}
          lasso={branch.lasso}
          current={current}
          onSelect={props.navigation.goTo}
          columns={watches.map(column)}
          onRange={setRange}
        />
      )}
      <LassoNote lasso={branch.lasso} />
      {branch.note !== undefined && (
        <p class="note warn" role="status" tabIndex={0}>
          {branch.note}
        </p>
      )}
      <ul class="watches">{watches.map(watch)}</ul>
      <form onSubmit={add}>
        <input
          id="expression"
          aria-label="Expression"
          list="definitions"
          autocomplete="off"
          spellcheck={false}
          placeholder={`${overview.isOffline ? 'Definition' : 'Expression'} to evaluate along the trace`}
          value={draft}
          onInput={({ currentTarget }) => setDraft(currentTarget.value)}
        />
        <button>Watch</button>
      </form>
    </Panel>
  );
}
