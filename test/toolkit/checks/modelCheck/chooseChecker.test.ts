import { expect, it } from 'vitest';
import type { ModelCheckOptions } from '../../../../conformance/checks/modelCheck/checkTypes.ts';
import {
  chooseChecker,
  engineOffReason,
  followsLogReason,
  type CheckerChoice,
  type ModelFeatures,
} from '../../../../conformance/checks/modelCheck/chooseChecker.ts';

const plain = { mayReadLog: false };
const readsLog = { mayReadLog: true };
const reason = 'TLC 2.19 lacks POSTCONDITION';
const beyondTlc = { mayReadLog: true, tlcLimitation: reason };

const budget = { seed: 1, steps: 10 };
const simulate = { num: 1, depth: 2, seed: 3 };
const run = (): Promise<never> => Promise.reject(new Error('choosing runs nothing'));

const both = { type: 'tlc', triesLog: false, tlcOnlyReason: undefined, mayFallBack: true } as const;
const tlcFirst = { ...both, tlcOnlyReason: engineOffReason };
const tlcAlone = { ...tlcFirst, mayFallBack: false };
const overridden = { ...tlcAlone, tlcOnlyReason: 'the engine cannot run Java overrides' };
const otherOrder = { ...both, tlcOnlyReason: 'the engine confirms only breadth-first searches' };

it.each<[Partial<ModelCheckOptions>, ModelFeatures, CheckerChoice]>([
  [{}, plain, both],
  [{ checker: 'both' }, plain, both],
  [{ checker: 'engine' }, beyondTlc, { type: 'engine' }],
  [{ checker: 'tlc' }, readsLog, tlcAlone],
  [{ prefersTlc: true }, plain, tlcFirst],
  [{ allowOverrides: true }, plain, overridden],
  [{ mode: { simulate } }, plain, otherOrder],
  [{ mode: { dfid: 3 } }, plain, otherOrder],
  [{ budget, checker: 'engine' }, beyondTlc, { type: 'sampled', budget }],
  [{ statesMax: 0 }, beyondTlc, { type: 'limited' }],

  [{}, beyondTlc, { type: 'hosted', reason }],
  [{ prefersTlc: true }, beyondTlc, { type: 'hosted', reason }],
  [{ checker: 'tlc' }, beyondTlc, { type: 'none', reason }],

  [{ specKind: 'trace' }, readsLog, { type: 'hosted', reason: followsLogReason }],
  [{ specKind: 'trace', checker: 'tlc' }, readsLog, tlcAlone],
  [{ specKind: 'trace', allowOverrides: true }, readsLog, overridden],
  [{ specKind: 'trace', run }, readsLog, both],
  [{ specKind: 'trace', checkpoints: { folder: 'saved' } }, readsLog, both],

  [{}, readsLog, { ...both, triesLog: true }],
  [{ specKind: 'design' }, readsLog, both],
  [{ output: 'graph' }, readsLog, both],
  [{ allowWrites: true }, readsLog, both],
])('chooses the checkers for the options %o and a model with %o', (given, features, expected) => {
  const options = { timeoutMs: 1, memoryMb: 1, ...given } as ModelCheckOptions;
  expect(chooseChecker(options, features)).toEqual(expected);
});
