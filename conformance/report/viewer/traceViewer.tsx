/**
 * Shows a behaviour in the HTML report: interactively with JavaScript, and all steps at once
 * without.
 */
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { useStored } from './useStored.ts';
import type { BehaviourView, StepView } from '../views/reportPage.ts';
import { StepDetail } from './stepDetail.tsx';
import { StepProblems } from './stepMark.tsx';
import { moveByKey, Stepper } from './stepper.tsx';
import { TraceList } from './traceList.tsx';
import { Change } from './value.tsx';
import { noFilter, VariableFilter, type Filter } from './variableFilter.tsx';

export interface TraceData {
  readonly id: string;
  /** `changes` are listed only for variables that are too long to include in full. */
  readonly steps: readonly StepView[];
  readonly lasso: BehaviourView['lasso'];
}

function detail(steps: readonly StepView[], index: number, filter: Filter): VNode | undefined {
  const step = steps[index];
  return (
    step && (
      <>
        <StepProblems step={step} />
        <StepDetail step={step} index={index} before={steps[index - 1]?.state} filter={filter} />
        {step.changes?.map((change) => (
          <Change change={change} />
        ))}
      </>
    )
  );
}

export function StaticTrace({ id, steps, lasso }: TraceData): VNode {
  return (
    <div class="trace-panes">
      <TraceList id={`${id}-steps`} steps={steps} lasso={lasso} current={-1} />
      <div>{steps.map((_, index) => detail(steps, index, { text: '', isChangedOnly: true }))}</div>
    </div>
  );
}

export function TraceViewer({ id, steps, lasso }: TraceData): VNode {
  const [current, setCurrent] = useState(steps.length - 1);
  const [filter, setFilter] = useStored(
    `filter:${Object.keys(steps[0]?.state ?? {}).join()}`,
    noFilter,
  );
  const move = (distance: number): void =>
    setCurrent((index) => Math.min(steps.length - 1, Math.max(0, index + distance)));
  return (
    <div onKeyDown={(event) => moveByKey(event, move)}>
      <div class="trace-controls">
        <Stepper
          current={current}
          first={0}
          count={steps.length}
          firstNumber={steps[0]?.number}
          onMove={move}
        />
        <span class="muted">Arrow keys step</span>
        <VariableFilter filter={filter} onChange={setFilter} />
      </div>
      <div class="trace-panes">
        <TraceList
          id={`${id}-steps`}
          steps={steps}
          lasso={lasso}
          current={current}
          onSelect={(index) => move(index - current)}
        />
        <div>{detail(steps, current, filter)}</div>
      </div>
    </div>
  );
}
