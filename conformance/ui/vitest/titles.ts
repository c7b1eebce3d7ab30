/** The titles that have changed since 0.4.0. `titleFilter.ts` says why the former ones are kept. */
import type { Strategy } from '../../checks/replay/strategies.ts';
import {
  negativeControlStrategy,
  tourStrategy,
  walkStrategy,
} from '../../checks/replay/strategies.ts';
import type { TestTitle } from './suitePlan.ts';

export const titles = {
  everyTransition: {
    title: 'takes every transition, and the model enables every action',
    formerTitle: 'takes every edge, and the model enables every action',
  },
  plannedPaths: {
    title: 'the paths take every transition, and the model enables every action',
    formerTitle: 'the tours take every edge, and the model enables every action',
  },
  sampledPaths: {
    title: 'sampled paths find no mismatch (not exhaustive)',
    formerTitle: 'guided walks find no mismatch (not exhaustive)',
  },
  sampledActions: {
    title: 'the paths take every action',
    formerTitle: 'the walks take every action',
  },
  sampledSelfTest: {
    title: 'self-test: rejects a deliberately wrong model',
    formerTitle: 'the walks reject a corrupted model',
  },
} as const;

const formerTitles = new Map([
  [tourStrategy, 'tours of the state graph conform'],
  [walkStrategy, 'random walks conform'],
  [negativeControlStrategy, 'rejects corrupted models'],
]);

export const titleOf = (strategy: Strategy): TestTitle => ({
  title: strategy.title,
  formerTitle: formerTitles.get(strategy),
});
