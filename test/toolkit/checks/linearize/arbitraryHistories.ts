/**
 * fast-check arbitraries for small histories with tied timestamps, failures and unknown outcomes
 * (status 'info'). Each arbitrary first generates a plan, which holds the random choices for one
 * operation, and then computes the operation's results from it.
 */
import * as fc from 'fast-check';
import type { Operation } from '../../../../conformance/history.ts';
import { valueAfter } from './isolationOracle.ts';
import type { Part } from './transactionOracle.ts';

interface Timing {
  readonly process: number;
  readonly pause: number;
  readonly duration: number;
  readonly status: Operation['status'];
}

const timing: fc.Arbitrary<Timing> = fc.record({
  process: fc.nat(2),
  pause: fc.nat(2),
  duration: fc.nat(4),
  status: fc.nat(11).map((n) => (n < 10 ? 'ok' : n === 10 ? 'info' : 'fail')),
});

const key = fc.constantFrom('x', 'x', 'y');
const oneIn = (n: number): fc.Arbitrary<boolean> => fc.nat(n - 1).map((each) => each === n - 1);

/**
 * Returns a function that assigns invoke and return times, so that the operations of each process
 * run one after another.
 */
function createScheduler(): (
  next: Timing,
) => Pick<Operation, 'process' | 'invoke' | 'return' | 'status'> {
  const clocks = [0, 0, 0];
  return ({ process, pause, duration, status }) => {
    const invoke = clocks[process]! + pause;
    clocks[process] = invoke + duration;
    return { process, invoke, return: status === 'info' ? null : invoke + duration, status };
  };
}

export const workloads = ['registers', 'registers with deletes', 'lists'] as const;

const transactionPlan = fc.record({
  timing,
  /** The number of latest commits that the snapshot misses. */
  lag: fc.constantFrom(0, 0, 1, 2),
  steps: fc.array(
    fc.record({
      key,
      isRead: fc.boolean(),
      isDelete: oneIn(3),
      /**
       * If set, the read is faulty: it sees the writes of the transactions at these indexes instead
       * of the snapshot.
       */
      visibleTransactions: fc.oneof(
        { weight: 6, arbitrary: fc.constant(undefined) },
        { weight: 1, arbitrary: fc.array(fc.nat(59), { maxLength: 3 }) },
      ),
      /**
       * The read misses the write of this value, if there is one, even if its own transaction wrote
       * it.
       */
      missedValue: fc.nat(60).map((n) => 60 - n),
    }),
    { minLength: 1, maxLength: 4 },
  ),
});

/** Transactions on a database that has stale snapshots, no conflict detection and faulty reads. */
export function transactionHistories(
  workload: (typeof workloads)[number],
): fc.Arbitrary<Operation[]> {
  return fc.array(transactionPlan, { minLength: 2, maxLength: 6 }).map((plans) => {
    const schedule = createScheduler();
    const accessLists = plans.map(({ steps }, index) =>
      steps.map((step, stepIndex): Part => {
        const value = 4 * index + stepIndex + 1;
        if (step.isRead) return ['r', step.key, null];
        if (workload === 'lists') return ['append', step.key, value];
        return ['w', step.key, workload !== 'registers' && step.isDelete ? null : value];
      }),
    );
    return plans.map((plan, index): Operation => {
      const value = accessLists[index]!;
      const snapshot = accessLists.filter(
        (_, other) => other < index - plan.lag && plans[other]!.timing.status !== 'fail',
      );
      const result = plan.steps.flatMap((step, stepIndex) => {
        if (!step.isRead) return [];
        const seen =
          step.visibleTransactions?.map((other) => accessLists[other % accessLists.length]!) ??
          snapshot;
        const parts = [...seen.flat(), ...value.slice(0, stepIndex)];
        return [
          valueAfter(
            parts.filter((part) => part[2] !== step.missedValue),
            step.key,
          ),
        ];
      });
      const hasResult = plan.timing.status === 'ok';
      return { ...schedule(plan.timing), op: 'txn', value, result: hasResult ? result : null };
    });
  });
}

const keySubset = fc.subarray(['x', 'y', 'z']);

/**
 * Transactions on a partially replicated store: each one sees an arbitrary subset of the earlier
 * transactions. Such histories distinguish the weak isolation levels from each other.
 */
export const replicatedTransactions: fc.Arbitrary<Operation[]> = fc
  .array(
    fc.record({
      timing,
      reads: keySubset,
      writes: keySubset,
      missedTransactions: fc.array(fc.nat(5), { maxLength: 3 }),
      // If set, a read of x sees all earlier transactions, while reads of other keys still miss
      // some. A missed transaction can then be partly visible.
      mayReadPartially: oneIn(3),
    }),
    { minLength: 4, maxLength: 6 },
  )
  .map((plans) => {
    const schedule = createScheduler();
    const writes = plans.map((plan, index) =>
      plan.writes.map((accessKey): Part => ['w', accessKey, index]),
    );
    return plans.map(
      (
        { timing: plannedTiming, reads, missedTransactions, mayReadPartially },
        index,
      ): Operation => {
        const earlier = writes.slice(0, index);
        const received = earlier.filter((_, other) => !missedTransactions.includes(other));
        const result = reads.map((accessKey) =>
          valueAfter(
            (mayReadPartially && accessKey === 'x' ? earlier : received).flat(),
            accessKey,
          ),
        );
        const value = [
          ...reads.map((accessKey): Part => ['r', accessKey, null]),
          ...writes[index]!,
        ];
        const status = plannedTiming.status === 'fail' ? 'ok' : plannedTiming.status;
        return { ...schedule({ ...plannedTiming, status }), op: 'txn', value, result };
      },
    );
  });

export interface RegisterWorkload {
  /** Values are written more than once, and null is written too. */
  readonly repeats?: boolean;
  /** Some writes have a log position. */
  readonly positions?: boolean;
  /** Some writes are compare-and-set operations that succeed. */
  readonly cas?: boolean;
}

const registerPlan = fc.record({
  timing,
  key,
  isRead: fc.boolean(),
  isCas: oneIn(5),
  // The value to write if the workload repeats values.
  repeatedValue: fc.constantFrom(1, 2, null),
  position: fc.option(fc.nat(4), { freq: 3 }),
  // Selects the value that a read or cas sees.
  seenValueIndex: fc.nat(59),
  /**
   * Lets the read return the value of a failed write, or of a write that starts after the read
   * ends.
   */
  maySeeInvalidWrite: oneIn(8),
});

/** Reads and writes of two registers, where a read returns an arbitrary version. */
export function registerHistories(workload: RegisterWorkload): fc.Arbitrary<Operation[]> {
  return fc.array(registerPlan, { minLength: 4, maxLength: 9 }).map((plans) => {
    const schedule = createScheduler();
    const operations = plans.map((plan, index): Operation => {
      const common = { ...schedule(plan.timing), key: plan.key, result: null };
      if (plan.isRead) return { ...common, op: 'get', value: null };
      const write = {
        ...common,
        op: 'put',
        value: workload.repeats ? plan.repeatedValue : index + 1,
      };
      const { position } = plan;
      const hasPosition = workload.positions && position !== null && write.status === 'ok';
      return hasPosition ? { ...write, position } : write;
    });
    return operations.map((operation, index): Operation => {
      const { seenValueIndex, maySeeInvalidWrite, isRead, isCas } = plans[index]!;
      if (operation.status !== 'ok') return operation;
      const values = operations
        .filter((each) => each.op === 'put' && each.key === operation.key && each !== operation)
        .filter(
          (each) =>
            maySeeInvalidWrite || (each.status !== 'fail' && each.invoke <= operation.return!),
        )
        .map(({ value }) => value);
      const seen = [null, ...values, ...values][seenValueIndex % (2 * values.length + 1)];
      if (isRead) return { ...operation, result: seen };
      if (!workload.cas || !isCas) return operation;
      return { ...operation, op: 'cas', value: [seen, operation.value], result: true };
    });
  });
}
