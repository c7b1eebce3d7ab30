// The runtime library that compiled specs call. It imports no Node module, so that they also run in
// a browser.

import { EvaluationError } from './errors.ts';
import * as arithmetic from './value/arithmetic.ts';
import * as bags from './value/bags.ts';
import { spend } from './value/budget.ts';
import * as folds from './value/folds.ts';
import * as functions from './value/functions.ts';
import * as logic from './value/logic.ts';
import { ChangedKeys } from './value/moved.ts';
import { RecentResults } from './value/recent.ts';
import * as sets from './value/sets.ts';
import * as tlcModule from './value/tlcModule.ts';
import { equalTyped } from './value/typedModelValues.ts';
import * as values from './value/value.ts';

export const runtime: Readonly<Record<string, unknown>> = {
  ...arithmetic,
  ...bags,
  ...folds,
  ...functions,
  ...sets,
  ...values,
  ...logic,
  ...tlcModule,
  ChangedKeys,
  equalTyped,
  EvaluationError,
  RecentResults,
  spend,
};

/**
 * Wraps a compiled spec in a function expression. Its parameter `objects` has the record domains,
 * and `next` receives each state that is found. `body` contains only numbers and generated names.
 */
export const factoryText = (body: string): string =>
  `(function (runtime, literals, objects, next, tlcOrder, host) {\n${body}\n})`;
