/**
 * Decides for each decoded state whether the step memo checks it, or the code runs all its steps.
 *
 * Invariants:
 * - Every failure is found or repeated by running the code, so it is reported as without the memo.
 * - If the memo rejects a state that the code then passes, the code is nondeterministic.
 */
import type { UntypedNetwork } from '../../../project/binding/declaration.ts';
import type { PureReplayContext, ReplayOptions } from './pureReplayContext.ts';
import { memoizedNetworkOf, StepMemo } from './stepMemo.ts';

export const memoLimits = {
  /**
   * The code runs all steps of the first states, and then of one state in `auditEvery`. That finds
   * code whose results depend on earlier calls.
   */
  auditFirst: 32,
  auditEvery: 64,
  /** A memo with this many values and results is replaced by an empty one. */
  sizeMax: 400_000,
  /**
   * A miss costs several calls of the code, so the memo is switched off after a trial of this many
   * states that has more misses per step than this.
   */
  statesPerTrial: 256,
  missesPerStepMax: 0.5,
};

export class MemoPolicy {
  /** Undefined if the memo does not apply, or was switched off. */
  #network: UntypedNetwork | undefined;
  #memo: StepMemo | undefined;
  #stateCount = 0;
  #trial = { stateCount: 0, missCount: 0, stepCount: 0 };

  constructor(private readonly context: PureReplayContext<unknown>) {
    this.#network = memoizedNetworkOf(context);
  }

  /** Checks `state` against `node`. `runCode` does so without the memo. */
  check(state: unknown, node: number, runCode: () => void): void {
    const { context } = this;
    if (!this.#usesMemo(node)) return runCode();
    const verdict = this.#confirm(state, node);
    if (verdict === 'confirmed') return this.#countState();
    runCode();
    if (isKnownBad(context)) return this.#switchOff();
    // A second exception means that the binding does something that the memo cannot observe.
    if (
      context.log.total === 0 &&
      (verdict === 'rejected' || this.#confirm(state, node) !== 'threw')
    ) {
      context.log.add('unstable', undefined, () => ({
        kind: 'unstable',
        summary:
          'the code is nondeterministic: a step of this state gave a different result in an earlier call with the same inputs',
        differences: [],
        ...context.locator.describeNode(node),
      }));
    }
    this.#switchOff();
  }

  #usesMemo(node: number): boolean {
    if (this.#network === undefined || this.context.log.total > 0 || this.context.isLeaf(node))
      return false;
    // A control corrupts one of the first states, and would otherwise never test the memo.
    if (isKnownBad(this.context)) return true;
    this.#stateCount += 1;
    return (
      this.#stateCount > memoLimits.auditFirst && this.#stateCount % memoLimits.auditEvery !== 0
    );
  }

  #confirm(state: unknown, node: number): 'confirmed' | 'rejected' | 'threw' {
    try {
      this.#memo ??= new StepMemo(this.context, this.#network!, state);
      return this.#memo.confirm(state, node) ? 'confirmed' : 'rejected';
    } catch {
      return 'threw';
    }
  }

  #countState(): void {
    const trial = this.#trial;
    const { stepCount, slots } = this.#memo!;
    trial.stateCount += 1;
    if (trial.stateCount < memoLimits.statesPerTrial && slots.size < memoLimits.sizeMax) return;
    const missesMax = (stepCount - trial.stepCount) * memoLimits.missesPerStepMax;
    if (slots.missCount - trial.missCount > missesMax) return this.#switchOff();
    this.#trial = { stateCount: 0, missCount: slots.missCount, stepCount };
    if (slots.size < memoLimits.sizeMax) return;
    this.#memo = undefined;
    this.#trial = { stateCount: 0, missCount: 0, stepCount: 0 };
  }

  #switchOff(): void {
    this.#network = this.#memo = undefined;
  }
}

function isKnownBad({ options }: { readonly options: ReplayOptions }): boolean {
  return (options.isKnownBad ?? options.isNegativeControl) === true;
}
