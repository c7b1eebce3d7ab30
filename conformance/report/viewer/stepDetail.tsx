/**
 * The detail panel for one step: its messages, any divergence between code and model, and the state
 * with its changes.
 */
import type { VNode } from 'preact';
import type { StepView } from '../views/reportPage.ts';
import { StepTitle } from './traceList.tsx';
import { Value } from './value.tsx';
import { passesFilter, type Filter } from './variableFilter.tsx';

type State = StepView['state'];

interface StepDetailProps {
  readonly step: StepView;
  readonly index: number;
  /** The model's state before the step. */
  readonly before: State | undefined;
  /** The code's state after the step, and before it, if code is being compared with the model. */
  readonly code?: State | undefined;
  readonly codeBefore?: State | undefined;
  readonly filter: Filter;
}

const valueIn = (state: State | undefined, name: string): string | undefined =>
  state !== undefined && Object.hasOwn(state, name) ? state[name] : undefined;

function headings(...titles: string[]): VNode {
  return (
    <thead>
      <tr>
        {titles.map((title) => (
          <th scope="col">{title}</th>
        ))}
      </tr>
    </thead>
  );
}

/** Shows a step's `apart` field: the parts of the state in which code and model differ. */
function Divergence({ model, parts }: NonNullable<StepView['apart']>): VNode {
  const valueCell = (text: string | undefined, other = ''): VNode => (
    <td>
      {text === undefined ? (
        <span class="muted">nothing</span>
      ) : (
        <Value text={text} versus={other} />
      )}
    </td>
  );
  return (
    <div class="divergence">
      <p>Code and model diverge here{model !== 'model' && ` (model: ${model})`}</p>
      {parts.length > 0 && (
        <table>
          {headings('Part', 'Model', 'Code')}
          <tbody>
            {parts.map((part) => (
              <tr>
                <th scope="row">{part.at}</th>
                {valueCell(part.model, part.code)}
                {valueCell(part.code, part.model)}
              </tr>
            ))}
          </tbody>
        </table>
      )}
    </div>
  );
}

/** Fits the longest name, so that none breaks unless it is very long. In pixels. */
const nameWidth = (names: readonly string[]): number =>
  Math.min(Math.max(8, ...names.map(({ length }) => length)), 22) * 7 + 16;

/** Lists the variables that differ from the code first, then the changed ones, then the rest. */
function StateTable({ step, before, code, codeBefore, filter }: StepDetailProps): VNode {
  const names = Object.keys({ ...step.state, ...code });
  const statusOf = (name: string): 'differs' | 'updated' | 'unchanged' => {
    const codeValue = valueIn(code, name);
    if (step.apart && codeValue !== undefined && codeValue !== valueIn(step.state, name))
      return 'differs';
    return before === undefined || step.changed.includes(name) ? 'updated' : 'unchanged';
  };
  const visibleNames = names.filter((name) =>
    passesFilter(filter, name, statusOf(name) !== 'unchanged'),
  );
  const row = (name: string): VNode => {
    const status = statusOf(name);
    const [modelValue, codeValue] = [valueIn(step.state, name), valueIn(code, name)];
    const spansBothColumns = status === 'unchanged' && modelValue === codeValue;
    const valueCell = (text?: string, previous?: State, other?: string): VNode => (
      <td colSpan={spansBothColumns ? 2 : 1}>
        {text === undefined ? (
          <span class="muted">not observed</span>
        ) : (
          <Value
            text={text}
            before={valueIn(previous, name)}
            versus={status === 'differs' ? other : undefined}
          />
        )}
      </td>
    );
    return (
      <tr key={name} class={status}>
        <th scope="row">{name}</th>
        {valueCell(modelValue, before, codeValue)}
        {code && !spansBothColumns && valueCell(codeValue, codeBefore, modelValue)}
      </tr>
    );
  };
  const rows = (status: string): VNode[] =>
    visibleNames.filter((name) => statusOf(name) === status).map(row);
  const unchanged = rows('unchanged');
  const divider = (
    <tr key="-" class="divider">
      <td colSpan={code ? 3 : 2}>Unchanged{code && ' (shown once where model and code agree)'}</td>
    </tr>
  );
  return (
    <>
      {visibleNames.length > 0 && (
        <table class="variables" style={`--name-width:${nameWidth(names)}px`}>
          {code ? headings('Variable', 'Model', 'Code') : headings('Variable', 'Value')}
          <tbody>
            {[
              ...rows('differs'),
              ...rows('updated'),
              unchanged.length > 0 && divider,
              ...unchanged,
            ]}
          </tbody>
        </table>
      )}
      {visibleNames.length < names.length && (
        <p class="muted">
          {names.length - visibleNames.length} of {names.length} variables{' '}
          {filter.text === '' ? 'unchanged' : 'hidden'}
        </p>
      )}
    </>
  );
}

export function StepDetail(props: StepDetailProps): VNode {
  const { step, index } = props;
  const messages = (direction: string, list: readonly string[] = []): VNode[] =>
    list.map((text) => (
      <p class="message">
        <span class="muted">{direction}</span> <Value text={text} />
      </p>
    ));
  return (
    <div class="detail">
      <p class="step-title">
        <StepTitle step={step} index={index} />
        {step.process !== undefined && <span class="muted"> by {step.process}</span>}
      </p>
      {step.apart && <Divergence {...step.apart} />}
      {messages('receives', step.received)}
      {messages('sends', step.sent)}
      <StateTable {...props} />
    </div>
  );
}
