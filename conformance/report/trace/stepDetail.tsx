/** One step: its messages, where code and model diverge, and the state with its changes. */
import type { VNode } from 'preact';
import type { ShownStep } from '../reportPage.ts';
import { StepTitle } from './traceList.tsx';
import { Value } from './value.tsx';
import type { Filter } from './variableFilter.tsx';
import { passesFilter } from './variableFilter.tsx';

type State = ShownStep['state'];

interface StepDetailProps {
  readonly step: ShownStep;
  readonly index: number;
  readonly before: State | undefined;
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

function Divergence({ model, parts }: NonNullable<ShownStep['apart']>): VNode {
  const side = (text: string | undefined, other = ''): VNode => (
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
      <p>Code and model diverge here (model: {model})</p>
      {parts.length > 0 && (
        <table>
          {headings('Part', 'Model', 'Code')}
          <tbody>
            {parts.map((part) => (
              <tr>
                <th scope="row">{part.at}</th>
                {side(part.model, part.code)}
                {side(part.code, part.model)}
              </tr>
            ))}
          </tbody>
        </table>
      )}
    </div>
  );
}

function StateTable({ step, before, code, codeBefore, filter }: StepDetailProps): VNode {
  const names = Object.keys({ ...step.state, ...code });
  const rows = names.flatMap((name) => {
    const [inModel, inCode] = [valueIn(step.state, name), valueIn(code, name)];
    const differs = step.apart !== undefined && inCode !== undefined && inCode !== inModel;
    const isChanged = before !== undefined && step.changed.includes(name);
    if (!passesFilter(filter, name, isChanged || differs || before === undefined)) return [];
    const side = (
      text: string | undefined,
      previous: State | undefined,
      other: string | undefined,
    ): VNode => (
      <td>
        {text === undefined ? (
          <span class="muted">not observed</span>
        ) : (
          <Value
            text={text}
            before={valueIn(previous, name)}
            versus={differs ? other : undefined}
          />
        )}
      </td>
    );
    return (
      <tr key={name} class={differs ? 'differs' : isChanged ? 'updated' : undefined}>
        <th scope="row">{name}</th>
        {side(inModel, before, inCode)}
        {code && side(inCode, codeBefore, inModel)}
      </tr>
    );
  });
  return (
    <>
      {rows.length > 0 && (
        <table class="variables">
          {code ? headings('Variable', 'Model', 'Code') : headings('Variable', 'Value')}
          <tbody>{rows}</tbody>
        </table>
      )}
      {rows.length < names.length && (
        <p class="muted">
          {names.length - rows.length} of {names.length} variables{' '}
          {filter.text === '' ? 'unchanged' : 'hidden'}
        </p>
      )}
    </>
  );
}

export function StepDetail(props: StepDetailProps): VNode {
  const { step, index } = props;
  const messages = (verb: string, list: readonly string[] = []): VNode[] =>
    list.map((text) => (
      <p class="message">
        <span class="muted">{verb}</span> <Value text={text} />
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
