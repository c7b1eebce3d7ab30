/** Registers one test per tour, or per group of tours if there are many. */
import { it } from 'vitest';
import type { StateGraph } from '../graph/graph.ts';
import type { Path } from '../graph/tour.ts';
import type { Model as HistoryModel } from '../history/model.ts';
import { traceOf } from '../replay/pure/behaviours.ts';
import { checkPath, type RunPath } from './behaviourChecks.ts';
import { historyModelOf } from './historyModelOf.ts';
import { behaviourName } from './tourNames.ts';

export interface TourOptions {
  readonly histories?: string | HistoryModel;
}

const tourTestsMax = 100;

/** Returns the body of each test. It runs only if its test has not. */
export function tourCases(
  o: { readonly graph: StateGraph; readonly options: TourOptions; readonly timeout: number },
  tours: readonly Path[],
  run: RunPath,
): (() => Promise<unknown>)[] {
  const { histories: named } = o.options;
  const given = { run, ...(named !== undefined && { histories: historyModelOf(named) }) };
  const each = Math.ceil(tours.length / tourTestsMax) || 1;
  const bodies: (() => Promise<unknown>)[] = [];
  for (let first = 0; first < tours.length; first += each) {
    const some = tours.slice(first, first + each);
    const number = each === 1 ? `tour ${first + 1}` : `tours ${first + 1}–${first + some.length}`;
    const check = async (): Promise<(string | undefined)[]> => {
      const undecided: (string | undefined)[] = [];
      for (const path of some) undecided.push(await checkPath(path, given));
      return undecided;
    };
    let checked: ReturnType<typeof check> | undefined;
    bodies.push(() => (checked ??= check()));
    it(
      `${number}: ${behaviourName(traceOf(o.graph, some[0]!))}`,
      async ({ skip }) => {
        const undecided = await (checked = check());
        if (undecided.every((why) => why !== undefined)) skip(undecided[0]);
      },
      o.timeout,
    );
  }
  return bodies;
}
