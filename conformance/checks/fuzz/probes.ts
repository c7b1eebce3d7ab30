/**
 * Measures whether a search that passed could have failed. It repeats a few of its runs with one
 * thing changed, and without judges, and compares what the nodes show.
 *
 * - Without the events of one kind. If nothing differs, then their handler tested nothing.
 * - With the written values in reverse order. Values are opaque to a replicated log, so its lists
 *   must be the same but for that renaming. A list that is sorted is not, and hides a wrong order.
 */
import { isDeepStrictEqual } from 'node:util';
import { gap, type Gap } from '../../base/verdict/findings.ts';
import type { ClusterRun, RunSetup } from './clusterRun.ts';
import type { ClusterEvent } from './network.ts';
import { replaySchedule } from './runSchedule.ts';

/** The events that do nothing but call the user's code. */
const handlerTypes: readonly ClusterEvent['type'][] = ['timer', 'timeout', 'fault', 'time'];
/** An effect may be indirect and rare: a compaction shows only if a node lags behind. */
const omissionRunsMax = 30;
const reversalRunsMax = 3;

export class Probes {
  /** The first repeated run in which a node crashed or hung. Its schedule is as valid as any other. */
  failedRun: ClusterRun | undefined;
  /** For each kind of event that has not had a visible effect yet, some runs in which it occurred. */
  readonly #runsByIdleKind: Map<string, ClusterRun[]>;
  readonly #runsWithLists: ClusterRun[] = [];
  readonly #setup: RunSetup;

  constructor({ nodes, network, waivers }: RunSetup) {
    this.#setup = { nodes, network, waivers, rules: undefined };
    const handled = network.choices.filter(({ event }) => handlerTypes.includes(event.type));
    this.#runsByIdleKind = new Map(handled.map(({ kind }) => [kind, []]));
  }

  observe(run: ClusterRun): void {
    const { decisions, fingerprints, visibleDecisions } = run;
    if (this.#runsWithLists.length < reversalRunsMax && listsOf(run).some(hasOrder))
      this.#runsWithLists.push(run);
    if (this.#runsByIdleKind.size === 0) return;
    for (const [index, decision] of decisions.entries()) {
      const kind = this.#kindOf(decision);
      const runs = this.#runsByIdleKind.get(kind);
      if (runs === undefined) continue;
      if (fingerprints[index] !== fingerprints[index + 1] || visibleDecisions.has(decision))
        this.#runsByIdleKind.delete(kind);
      else if (runs.length < omissionRunsMax && runs.at(-1) !== run) runs.push(run);
    }
  }

  /** A probe that `shouldStop` ends gives no gap. */
  async gaps(shouldStop: () => boolean): Promise<Gap[]> {
    const gaps: Gap[] = [];
    for (const [name, runs] of this.#runsByIdleKind) {
      if (runs.length === 0 || (await this.#mayHaveEffect(name, runs, shouldStop))) continue;
      const text = `the event "${name}" never affected a view, a message or an answer`;
      const next =
        "Make its handler call the node's code. If it does, return what it changes from `view`.";
      gaps.push(gap('event-never-happened', text, { name, next }));
    }
    if (await this.#isOrderedByValue(shouldStop))
      gaps.push(
        gap('incomplete-view', 'the order in `applied` or in a read depends on the values', {
          name: 'order',
          next: 'Report the values in the order in which the node applied them, without sorting.',
        }),
      );
    return gaps;
  }

  #kindOf({ take }: { readonly take: string }): string {
    return this.#setup.network.choiceById.get(take)!.kind;
  }

  async #mayHaveEffect(
    kind: string,
    runs: readonly ClusterRun[],
    shouldStop: () => boolean,
  ): Promise<boolean> {
    // A final restart of every node shows what is on its disk.
    const restarts = this.#setup.network.choices
      .filter(({ event }) => event.type === 'restart')
      .map(({ id }) => ({ take: id }));
    for (const { seed, decisions } of runs) {
      if (shouldStop()) return true;
      const outcome = async (taken: typeof decisions): Promise<unknown> => {
        const run = await replaySchedule(this.#setup, { seed, decisions: [...taken, ...restarts] });
        if (run.finding !== undefined) this.failedRun ??= run;
        return outcomeOf(run);
      };
      const others = decisions.filter((decision) => this.#kindOf(decision) !== kind);
      if (!isDeepStrictEqual(await outcome(others), await outcome(decisions))) return true;
    }
    return false;
  }

  async #isOrderedByValue(shouldStop: () => boolean): Promise<boolean> {
    for (const run of this.#runsWithLists) {
      if (shouldStop()) break;
      const count = run.history.filter(({ op }) => op === 'write').length;
      const reverse = (value: number): number => count + 1 - value;
      const lists = listsOf(await replaySchedule({ ...this.#setup, renameValue: reverse }, run));
      const ascending = (list: readonly number[]): number[] => list.toSorted((a, b) => a - b);
      const isReordered = (list: readonly number[], index: number): boolean => {
        const other = lists[index]?.map(reverse) ?? [];
        return (
          !isDeepStrictEqual(list, other) && isDeepStrictEqual(ascending(list), ascending(other))
        );
      };
      if (listsOf(run).some(isReordered)) return true;
    }
    return false;
  }
}

const hasOrder = (list: readonly number[]): boolean => list.length > 1;

function outcomeOf({ fingerprints, history }: ClusterRun): unknown {
  return [fingerprints.at(-1), history.map(({ status, result }) => [status, result])];
}

/** The written values in each node's final `applied`, and then in the result of each call. */
function listsOf({ views, history }: ClusterRun): number[][] {
  const written = new Set<unknown>(history.map(({ value }) => value));
  return [
    ...[...views.values()].map(({ applied }) => applied),
    ...history.map(({ result }) => result),
  ].map((list) => (Array.isArray(list) ? (list as number[]).filter((x) => written.has(x)) : []));
}
