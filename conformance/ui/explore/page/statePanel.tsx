/**
 * The panels that show the current state of the model and the code, and the invariants in that
 * state.
 */
import type { VNode } from 'preact';
import { witnessText } from '../../../report/text/conjunctText.ts';
import { StepDetail } from '../../../report/viewer/stepDetail.tsx';
import { StepProblems } from '../../../report/viewer/stepMark.tsx';
import { noFilter, VariableFilter } from '../../../report/viewer/variableFilter.tsx';
import { shorten } from '../../../base/text/shorten.ts';
import { useStored } from '../../../report/viewer/useStored.ts';
import type { FalsePart, NodeView } from '../api.ts';
import type { Snapshot } from './navigation.ts';
import { Panel } from './panel.tsx';
import type { Subject } from './sourcePanel.tsx';

const factLengthMax = 200;

export function StatePanel({ snapshot }: { readonly snapshot: Snapshot }): VNode {
  const {
    overview,
    branch,
    current,
    view: { step, code },
    previous,
  } = snapshot;
  const [filter, setFilter] = useStored(`filter:${overview.title}`, noFilter);
  const pathStep = branch.steps[current];
  return (
    <Panel title="State" tools={<VariableFilter filter={filter} onChange={setFilter} />}>
      <div class="panel-body" tabIndex={0}>
        <div role="status">
          {pathStep && <StepProblems step={pathStep} />}
          {code?.error && !pathStep?.hasCodeError && <p class="warn">{code.error}</p>}
        </div>
        {step === undefined ? (
          <p class="muted">Choose an initial state under Actions.</p>
        ) : (
          <StepDetail
            step={step}
            index={current}
            before={previous?.step?.state}
            code={code?.state}
            codeBefore={previous?.code?.state}
            filter={filter}
          />
        )}
      </div>
    </Panel>
  );
}

interface InvariantsProps {
  readonly invariants: NodeView['invariants'];
  readonly onInspect: (subject: Subject) => void;
}

function falsePartNote(name: string, part: FalsePart): VNode {
  const { text, span, values = {}, outlier } = part;
  const facts = [
    ...Object.entries(values).map(([label, value]) => `${label} = ${value}`),
    ...(outlier === undefined ? [] : [`out of range: ${outlier}`]),
  ];
  return (
    <p key={`${name} part`} class="false-part">
      {name}: <code>{text}</code> is false{witnessText(part)}{' '}
      <span class="muted">
        ({span.module}.tla:{span.line})
      </span>
      {facts.map((fact) => (
        <code class="value">{shorten(fact, factLengthMax)}</code>
      ))}
    </p>
  );
}

export function InvariantsPanel({ invariants, onInspect }: InvariantsProps): VNode {
  const holding = invariants.filter(({ result }) => 'value' in result && result.value === 'TRUE');
  const others = invariants.filter((invariant) => !holding.includes(invariant));
  const badge = (name: string, tone: string, text: string): VNode => (
    <button type="button" key={name} class={`badge ${tone}`} onClick={() => onInspect({ name })}>
      {text}
    </button>
  );
  const summary =
    invariants.length === 0
      ? 'none to check'
      : `${holding.length} of ${invariants.length} hold in this state`;
  return (
    <Panel title="Invariants" tools={<span class="muted">{summary}</span>}>
      <div class="badges">
        {others.map(({ name, result }) =>
          'error' in result
            ? badge(name, 'warn', `? ${name}: ${result.error}`)
            : badge(name, 'bad', `✗ ${name} is ${result.value}`),
        )}
        {holding.map(({ name }) => badge(name, 'good', `✓ ${name}`))}
        {others.map(({ name, falsePart }) => falsePart && falsePartNote(name, falsePart))}
      </div>
    </Panel>
  );
}
