/**
 * The judge of what clients saw. Writes have distinct values, and a read returns either the latest
 * or the list of all. The list that the nodes finally converge on counts as one more read.
 */
import { searchLinearizable, type HistoryResult } from '../linearize/linearizability.ts';
import type { Model } from '../linearize/model.ts';
import { register } from '../linearize/models/kv.ts';
import type { Operation } from '../../project/binding/operation.ts';
import type { ClientOperation, ClusterRun } from './clusterRun.ts';

/** Counted in steps, so that the verdict does not depend on the machine. */
const searchStepsMax = 200_000;

/**
 * A list that grows by appending. Every read must be a prefix of `longest`, so the state is just a
 * length, and the search never tries the orders of the unanswered writes.
 */
function listModel(longest: readonly unknown[]): Model<number> {
  return {
    name: 'list',
    operations: ['write', 'read'],
    init: 0,
    pure: ({ op }) => op === 'read',
    step(length, { op, value, result }) {
      if (op === 'write')
        return length >= longest.length || longest[length] === value ? length + 1 : undefined;
      const list = result as readonly unknown[];
      return list.length === length && list.every((each, i) => each === longest[i])
        ? length
        : undefined;
    },
    describeState: (length) => JSON.stringify(longest.slice(0, length)),
  };
}

/** Reports a violation to the run. The result is undefined if no client observed anything. */
export function checkClientHistory(
  run: ClusterRun,
  servedWrite: ClientOperation | undefined,
): ClusterRun['historyCheck'] {
  const history = [...run.history, ...run.repeatedReads];
  const finalReads = finalReadsOf(run, servedWrite);
  const reads = [...history, ...finalReads].filter(
    ({ op, status }) => op === 'read' && status === 'ok',
  );
  const listReads = reads.filter(({ result }) => Array.isArray(result));
  const registerReads = reads.filter(({ result }) => !Array.isArray(result));
  const longest = listReads
    .map(({ result }) => result as readonly unknown[])
    .reduce((a, b) => (b.length > a.length ? b : a), []);
  const verdicts = [
    checkReads(history, listReads, longest, listModel(longest)),
    checkReads(
      history,
      registerReads,
      registerReads.map(({ result }) => result),
      register,
    ),
  ];
  if (verdicts.includes('violation'))
    run.report({
      kind: 'history',
      name: 'linearizability',
      summary: "the clients' history is not linearizable",
      details: [...history, ...finalReads].map(operationText).join('\n'),
    });
  if (reads.length === 0) return undefined;
  if (verdicts.includes('unknown')) return { isDecided: false, write: 0, read: 0 };
  // A write is checked if some read had to reflect it.
  const lastReadStart = reads.reduce((latest, { invoke }) => Math.max(latest, invoke), 0);
  const writes = history.filter(
    (each) =>
      each.op === 'write' &&
      each.status === 'ok' &&
      (each.return! < lastReadStart || (each === servedWrite && finalReads.length > 0)),
  );
  return { isDecided: true, write: writes.length, read: reads.length - finalReads.length };
}

/**
 * The list that the nodes have converged on, if any, as a read. It begins with the last write,
 * because only the writes that ended before that are certain to have been applied.
 */
function finalReadsOf(run: ClusterRun, servedWrite: ClientOperation | undefined): Operation[] {
  const { applied } = run.finalView ?? {};
  if (servedWrite === undefined || !Array.isArray(applied) || !applied.includes(servedWrite.value))
    return [];
  const times = { invoke: servedWrite.invoke, return: 2 * run.decisions.length + 2 };
  return [{ process: 'final state', op: 'read', result: applied, status: 'ok', ...times }];
}

function checkReads(
  history: readonly Operation[],
  reads: readonly Operation[],
  seenValues: readonly unknown[],
  model: Model,
): HistoryResult['verdict'] | undefined {
  if (reads.length === 0) return undefined;
  // An unanswered write that no read has seen may as well never have happened.
  const writes = history.filter(
    ({ op, status, value }) =>
      op === 'write' && (status === 'ok' || (status === 'info' && seenValues.includes(value))),
  );
  const operations = [...writes, ...reads].sort((a, b) => a.invoke - b.invoke);
  return searchLinearizable(operations, model, { maxSteps: searchStepsMax, explainMs: 0 }).verdict;
}

/** An operation's times are twice the number of its event, plus one for an answer. */
function operationText(operation: Operation): string {
  const { process, op, value, result, invoke, return: end, status } = operation;
  if (typeof process === 'string') return `the nodes converge on ${JSON.stringify(result)}`;
  const call = op === 'write' ? `write ${String(value)}` : 'read';
  const outcome =
    status === 'fail'
      ? 'failed'
      : op === 'write'
        ? 'acknowledged'
        : `returned ${JSON.stringify(result)}`;
  return `${call} at event ${invoke / 2}: ${end === null ? 'no answer' : `${outcome} at event ${(end - 1) / 2}`}`;
}
