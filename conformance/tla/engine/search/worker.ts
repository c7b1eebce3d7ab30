// The entry point of a search's worker threads. A worker expands batches of states against a
// snapshot of the coordinator's tables, and returns the records that it would add to them.

import { getHeapStatistics } from 'node:v8';
import { workerData } from 'node:worker_threads';
import { Int32List } from '../../../base/collections/int32List.ts';
import { LimitReached } from '../errors.ts';
import { budgetOf, withinBudget } from '../value/budget.ts';
import { signal, type Batch, type BatchResult, type WorkerSetup } from './batch.ts';
import { Expander, forEachTable } from './expander.ts';
import { startPortable } from './portableProgram.ts';
import { RecordOverlay } from './recordTable.ts';
import { ValueCodec } from './valueCodec.ts';

const { program, checkDeadlock, memoryMb, port, signals } = workerData as WorkerSetup;
const tables = forEachTable(() => new RecordOverlay());
const codec = new ValueCodec(tables.values);
const origins = new Int32List();
const expander = new Expander(startPortable(program), tables, codec, {
  checkDeadlock,
  onNewState: (parent, action) => {
    origins.push(parent);
    origins.push(action);
  },
  onViolation: ({ verdict }) => {
    throw new Error(verdict);
  },
});
// The coordinator terminates this thread when the search's time is up.
const budget = budgetOf({ timeoutMs: Infinity, memoryMb });

/** Returns the index of the first state that was not expanded. */
function expandUntilRecalled({ start, end }: Batch): number {
  let index = start;
  while (index < end && Atomics.load(signals, signal.recalled) < start) expander.expand(index++);
  return index;
}

function discardFindings(): void {
  forEachTable((name) => (tables[name].log.length = 0));
  origins.length = 0;
  expander.generated.fill(0);
}

function runBatch(batch: Batch): BatchResult {
  forEachTable((name) => tables[name].rebase(batch.snapshots[name]));
  codec.startProvisionalIds();
  discardFindings();
  let end = batch.start;
  try {
    end = withinBudget(budget, () => expandUntilRecalled(batch));
  } catch (error) {
    // A worker whose heap is full ends, which frees it.
    if (error instanceof LimitReached) throw error;
    // The coordinator repeats the batch, and so meets a violation or an error exactly where a search
    // without workers would. It may meet none: the state may have been known to it.
    discardFindings();
  }
  return {
    end,
    records: forEachTable((name) => tables[name].log.toArray()),
    firstProvisionalIndex: batch.snapshots.values.size,
    origins: origins.toArray(),
    generated: expander.generated,
    heapBytes: getHeapStatistics().total_physical_size,
  };
}

function notifyCoordinator(): void {
  Atomics.add(signals, signal.replies, 1);
  Atomics.notify(signals, signal.replies);
}

port.on('message', (batch: Batch) => {
  const result = runBatch(batch);
  const arrays = [result.records.values, result.records.states, result.records.classes];
  port.postMessage(
    result,
    arrays.map(({ buffer }) => buffer as ArrayBuffer),
  );
  notifyCoordinator();
});
notifyCoordinator();
