/**
 * Compares the checker of every consistency level with a brute-force version of its definition.
 *
 * The long tier (BISIM_LONG=1) checks 10,000 histories per property; BISIM_SEED sets the seed.
 */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { kv } from '../../../../conformance/history.ts';
import { searchLinearizable } from '../../../../conformance/checks/linearize/linearizability.ts';
import { searchSequential } from '../../../../conformance/checks/linearize/weaker/sequential.ts';
import { searchCausal } from '../../../../conformance/checks/linearize/weaker/causal.ts';
import { searchSessions } from '../../../../conformance/checks/linearize/weaker/sessions.ts';
import { searchStaleness } from '../../../../conformance/checks/linearize/weaker/staleness.ts';
import { searchTransactions } from '../../../../conformance/checks/linearize/transactions/transactions.ts';
import type { Operation } from '../../../../conformance/history.ts';
import {
  isolationLevels,
  sessionGuarantees,
} from '../../../../conformance/checks/linearize/consistency.ts';
import { multiRegister } from '../../../../conformance/checks/linearize/models/multiRegister.ts';
import {
  registerHistories,
  replicatedTransactions,
  transactionHistories,
  workloads,
} from './arbitraryHistories.ts';
import { causalityHolds } from './causalOracle.ts';
import { sequentialOrderExists } from './consistencyOracle.ts';
import { isolationHolds } from './isolationOracle.ts';
import { isLinearizable } from './oracle.ts';
import { guaranteesHold, worstStaleness } from './sessionOracle.ts';
import { isLong } from '../../../tier.ts';

const seed = Number(process.env['BISIM_SEED'] ?? 1);
const numRuns = isLong ? 10_000 : 75;

async function expectAgreement(
  histories: fc.Arbitrary<Operation[]>,
  check: (history: Operation[]) => { readonly verdict: string },
  bruteForceAccepts: (history: Operation[]) => boolean,
): Promise<void> {
  const counts = { ok: 0, violation: 0 };
  const agrees = fc.property(histories, (history) => {
    const expected = bruteForceAccepts(history) ? 'ok' : 'violation';
    counts[expected] += 1;
    expect(check(history).verdict).toBe(expected);
  });
  await fc.assert(agrees, { seed, numRuns, plugins: [fc.unbiased()] });
  // Agreement means little unless both verdicts occur.
  expect(Math.min(counts.ok, counts.violation)).toBeGreaterThan(numRuns / 100);
}

const withoutFailed = (history: Operation[]): Operation[] =>
  history.filter(({ status }) => status !== 'fail');

const byKey = (history: Operation[]): Operation[][] =>
  ['x', 'y'].map((key) => withoutFailed(history).filter((each) => each.key === key));

describe.each(workloads)('transactions on %s', (workload) => {
  it.each([...isolationLevels, 'causal'] as const)(
    'the checker agrees with brute force at %s',
    { tags: 'full' },
    async (level) => {
      await expectAgreement(
        transactionHistories(workload),
        (history) => searchTransactions(history, level),
        (history) => isolationHolds(history, level),
      );
    },
  );
});

it.each([...isolationLevels, 'causal'] as const)(
  'the checker agrees with brute force at %s, with an initial value of 0',
  async (level) => {
    const withZeros = (transaction: Operation): Operation => ({
      ...transaction,
      value: (transaction.value as unknown[][]).map(([kind, key, value]) => [
        kind,
        key,
        value ?? 0,
      ]),
      result: (transaction.result as unknown[] | null)?.map((value) => value ?? 0),
    });
    await expectAgreement(
      transactionHistories('registers with deletes'),
      (history) => searchTransactions(history.map(withZeros), level, { init: 0 }),
      (history) => isolationHolds(history, level),
    );
  },
);

it.each(['read-atomic', 'strong-session-read-atomic', 'causal'] as const)(
  'the checker agrees with brute force at %s, with partial replication',
  async (level) => {
    await expectAgreement(
      replicatedTransactions,
      (history) => searchTransactions(history, level),
      (history) => isolationHolds(history, level),
    );
  },
);

it('linearizability of transactions on a map of registers agrees with brute-force strict serializability', async () => {
  await expectAgreement(
    transactionHistories('registers with deletes'),
    (history) => searchLinearizable(history, multiRegister(null), { explainMs: 0 }),
    (history) => isolationHolds(history, 'strict-serializable'),
  );
});

it.each(['causal', 'causal-convergence', 'causal-memory'] as const)(
  'the checker agrees with brute force at %s, for single reads and writes',
  async (level) => {
    await expectAgreement(
      registerHistories({}),
      (history) => searchCausal(history, level),
      (history) => causalityHolds(history, level),
    );
  },
);

describe.each([
  ['unique', false],
  ['repeated', true],
])('registers with %s values', (_, repeats) => {
  const historiesWithOrWithoutPositions = fc.oneof(
    registerHistories({ repeats, cas: true }),
    registerHistories({ repeats, cas: true, positions: true }),
  );

  it('the linearizability checker agrees with brute force', async () => {
    await expectAgreement(
      registerHistories({ repeats, cas: true }),
      (history) => searchLinearizable(history, kv),
      isLinearizable,
    );
  });

  it('the sequential consistency checker agrees with brute force', async () => {
    await expectAgreement(
      registerHistories({ repeats }),
      (history) => searchSequential(history, kv),
      (history) => sequentialOrderExists(withoutFailed(history)),
    );
  });

  for (const guarantees of [...sessionGuarantees.map((each) => [each]), sessionGuarantees]) {
    it(
      `the checker agrees with brute force at session=${guarantees.join()}`,
      { tags: 'full' },
      async () => {
        await expectAgreement(
          historiesWithOrWithoutPositions,
          (history) => searchSessions(history, guarantees),
          (history) => byKey(history).every((keyHistory) => guaranteesHold(keyHistory, guarantees)),
        );
      },
    );
  }

  it.each([0, 2])('the checker agrees with brute force at staleness=%i', async (staleness) => {
    const isWriteOrCompletedRead = ({ op, status }: Operation): boolean =>
      op !== 'get' || status === 'ok';
    await expectAgreement(
      historiesWithOrWithoutPositions.map((history) =>
        history.map((each) => ({ ...each, eventual: each.op === 'get' })),
      ),
      (history) => searchStaleness(history, { staleness }),
      (history) =>
        byKey(history.filter(isWriteOrCompletedRead)).every(
          (keyHistory) => worstStaleness(keyHistory) <= staleness,
        ),
    );
  });
});
