/**
 * Steers paths around the calls that have failed, since a failure ends its path.
 *
 * A call is not made again in a state in which it has failed. That is too little if an action fails
 * in most states of a large model, so some walks avoid the action altogether. Others must still call
 * it, because it may have a second bug, or be the only way to further states.
 */
import { failingCall, type ReplayFailure } from '../../../../results/replay/failure.ts';
import { stateText, type StateGraph } from '../../../../tla/graph/graph.ts';
import { labelText } from '../../../../tla/graph/labelText.ts';
import { isDisabledCall } from './symptoms.ts';

/** What a walk avoids in every state. Walks take these in turn. */
const widths = ['nothing', 'disabled calls', 'all calls'] as const;

export class Detours {
  /** The actions of which a call did not return. Each further one would cost its time limit. */
  readonly hungActions: Set<string> = new Set();
  readonly #statesByCall = new Map<string, Set<string>>();
  readonly #failedWhenDisabled = new Set<string>();
  readonly #failedWhenEnabled = new Set<string>();
  #walks = 0;

  /** Returns whether this is the first failure of that call in that state. */
  add(failure: ReplayFailure): boolean {
    const { kind, action, state } = failure;
    if (action === undefined || state === undefined) return false;
    if (kind === 'no-answer') this.hungActions.add(action);
    (isDisabledCall(failure) ? this.#failedWhenDisabled : this.#failedWhenEnabled).add(action);
    const states = this.#statesByCall.get(failingCall(failure)) ?? new Set();
    const isNew = !states.has(JSON.stringify(state));
    states.add(JSON.stringify(state));
    this.#statesByCall.set(failingCall(failure), states);
    return isNew;
  }

  get isEmpty(): boolean {
    return this.#statesByCall.size === 0;
  }

  beginWalk(): void {
    this.#walks += 1;
  }

  avoids(graph: StateGraph, nodes: readonly number[], label: number, isEnabled: boolean): boolean {
    const { action } = graph.labels[label]!;
    if (!(isEnabled ? this.#failedWhenEnabled : this.#failedWhenDisabled).has(action)) return false;
    const width = widths[this.#walks % widths.length];
    if (width === 'all calls' || (width === 'disabled calls' && !isEnabled)) return true;
    if (this.hungActions.has(action)) return true;
    const states = this.#statesByCall.get(labelText(graph, label));
    return nodes.some((node) => states?.has(JSON.stringify(stateText(graph, node))));
  }
}
