/** Buttons and keyboard shortcuts for stepping through a trace. */
import type { VNode } from 'preact';
import type { BehaviourView } from '../views/reportPage.ts';

const stepsByHorizontalKey: Readonly<Record<string, number>> = {
  ArrowLeft: -1,
  ArrowRight: 1,
  Home: -Infinity,
  End: Infinity,
};
const stepsByVerticalKey: Readonly<Record<string, number>> = {
  ArrowUp: -1,
  ArrowDown: 1,
  PageUp: -20,
  PageDown: 20,
};

/** False for keys that belong to the browser, a text field, a menu or a dialog. */
export function isShortcut({ key, altKey, ctrlKey, metaKey, target }: KeyboardEvent): boolean {
  const element = target as Element;
  if (altKey || ctrlKey || metaKey || element.closest('input:not([type=checkbox]), dialog'))
    return false;
  // A menu keeps the focus after a choice. Up and Down suffice to make another.
  return key === 'ArrowLeft' || key === 'ArrowRight' || !element.closest('select');
}

export function moveByKey(event: KeyboardEvent, onMove: (distance: number) => void): void {
  const target = event.target as Element;
  const distance =
    stepsByHorizontalKey[event.key] ??
    (target.closest('.run') ? stepsByVerticalKey[event.key] : undefined);
  if (distance === undefined || !isShortcut(event) || target.closest('pre')) return;
  event.preventDefault();
  onMove(distance);
}

interface StepperProps {
  readonly current: number;
  /** The index of the first step, or -1 if the user can go back to choose an initial state. */
  readonly first: number;
  readonly count: number;
  /** The number to show for the step with the index 0. */
  readonly firstNumber?: number | undefined;
  readonly onMove: (distance: number) => void;
}

export function Stepper({ current, first, count, firstNumber = 1, onMove }: StepperProps): VNode {
  // Uses `aria-disabled`, because `disabled` would drop the focus at either end of the trace.
  const button = (label: string, icon: string, distance: number): VNode => (
    <button
      type="button"
      aria-label={label}
      title={label}
      aria-disabled={distance < 0 ? current <= first : current >= count - 1}
      onClick={() => onMove(distance)}
    >
      <svg width="12" height="12" aria-hidden="true">
        <path d={icon} />
      </svg>
    </button>
  );
  return (
    <div class="stepper">
      {button('First step', 'M2 1v10M10 1L5 6l5 5', -Infinity)}
      {button('Previous step', 'M8 1L3 6l5 5', -1)}
      <output>
        Step {current + firstNumber} of {count - 1 + firstNumber}
      </output>
      {button('Next step', 'M4 1l5 5l-5 5', 1)}
      {button('Last step', 'M10 1v10M2 1l5 5l-5 5', Infinity)}
    </div>
  );
}

/**
 * Says how an infinite behaviour continues. `lasso` is the step that it loops back to, or
 * `stuttering`.
 */
export function LassoNote({
  lasso,
  loopAction,
}: {
  readonly lasso: BehaviourView['lasso'];
  readonly loopAction?: string | undefined;
}): VNode | null {
  if (lasso === undefined) return null;
  const ending =
    lasso === 'stuttering'
      ? 'stutters: the state repeats'
      : `goes back to step ${lasso}${loopAction === undefined ? '' : ` by ${loopAction}`} and repeats`;
  return <p class="ending">After the last step the behaviour {ending} for ever.</p>;
}
