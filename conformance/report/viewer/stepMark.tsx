/** Marks the step of a trace that is at fault, and says why. */
import type { VNode } from 'preact';
import type { StepAccount } from '../views/reportPage.ts';
import type { TraceStep } from './diagramLayout.ts';

const fails = ({ problem, isUndecided, apart }: TraceStep): boolean =>
  apart !== undefined || (problem !== undefined && !isUndecided);

/** The index of the first step that fails, or -1. Later steps may fail only because it did. */
export const faultOf = (steps: readonly TraceStep[]): number => steps.findIndex(fails);

interface MarkProps {
  readonly step: TraceStep;
  readonly isAtFault: boolean;
}

export function StepMark({ step, isAtFault }: MarkProps): VNode {
  const { problem, falseConstraints } = step;
  const laterText = fails(step) ? 'also fails' : 'undecided';
  return (
    <>
      {(fails(step) || problem !== undefined) && (
        <span class={isAtFault ? 'badge bad' : 'badge'} title={problem}>
          {isAtFault ? 'at fault' : laterText}
        </span>
      )}
      {falseConstraints && (
        <span class="badge warn" title={falseConstraints.join(', ')}>
          out of bounds
        </span>
      )}
    </>
  );
}

export function StepProblems({ step }: { readonly step: StepAccount }): VNode {
  const { problem, isUndecided, falseGuards = [], falseConstraints } = step;
  return (
    <>
      {problem && <p class={`step-problems ${isUndecided ? 'warn' : 'bad'}`}>{problem}</p>}
      {falseGuards.map(({ text, span }) => (
        <p class="false-guard bad">
          The guard that is false: <code>{text}</code> ({span.module}.tla:{span.line})
        </p>
      ))}
      {falseConstraints && (
        <p class="false-constraints warn">
          Outside the cfg's constraint {falseConstraints.join(', ')}, so a check goes no further.
        </p>
      )}
    </>
  );
}
