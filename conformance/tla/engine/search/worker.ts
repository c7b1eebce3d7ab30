// The entry point of a search's worker threads. A worker expands batches of states against a
// snapshot of the coordinator's tables, and returns the states that it would add to them.
//
// It skips a state that needs anything else: a new cell or value, which only the coordinator can
// number, or the report of a violation or an error. The coordinator expands such a state in its turn.

import { getHeapStatistics } from 'node:v8';
import { workerData } from 'node:worker_threads';
import { Int32List } from '../../../base/collections/int32List.ts';
import { symmetryGroup } from '../equivalenceClasses.ts';
import { LimitReached } from '../errors.ts';
import { Layout } from '../flat/layout.ts';
import { createMemoStatistics } from '../memo/searchMemo.ts';
import { budgetOf, withinBudget } from '../value/budget.ts';
import { ignoredUpdates } from '../value/functions.ts';
import { signal, skipped, type Batch, type BatchResult, type WorkerSetup } from './batch.ts';
import { Expander } from './expander.ts';
import { startPortable } from './portableProgram.ts';
import { RecordOverlay, RecordView } from './recordTable.ts';
import { ValueCodec } from './valueCodec.ts';

const setup = workerData as WorkerSetup;
const { port, signals } = setup;
const program = startPortable(setup.program);
const memoizedCode = setup.memoPolicy && program.startMemoized();
const [values, cells] = [new RecordView(), new RecordView()];
const [states, classes] = [new RecordOverlay(), new RecordOverlay()];
const codec = new ValueCodec(values);
const steps = new Int32List();
const stepEnds = new Int32List();
const violationFound = new Error('the state has a violation');
// The coordinator terminates this thread when the search's time is up.
const budget = budgetOf({ timeoutMs: Infinity, memoryMb: setup.memoryMb });
/** These need the domains of fixed functions, which come with the first snapshot. */
let layout: Layout | undefined;
let expander: Expander | undefined;

const createExpander = (layout: Layout): Expander =>
  new Expander(program, { values, cells, states, classes }, layout, {
    checkDeadlock: setup.checkDeadlock,
    group: symmetryGroup(program),
    memo: memoizedCode && {
      code: memoizedCode,
      policy: setup.memoPolicy,
      statistics: createMemoStatistics(),
    },
    stepLog: steps,
    onNewState: () => undefined,
    onViolation: () => {
      throw violationFound;
    },
  });

function expandOrSkip(index: number): void {
  const stepCount = steps.length;
  const statesLength = states.log.length;
  const classesLength = classes.log.length;
  try {
    expander!.expand(index);
    stepEnds.push(steps.length);
  } catch (error) {
    // A worker whose heap is full ends, which frees it.
    if (error instanceof LimitReached) throw error;
    // The records stay in the overlays, because the coordinator adds them before any later ones.
    steps.length = stepCount;
    states.log.length = statesLength;
    classes.log.length = classesLength;
    codec.dropUnfinished();
    stepEnds.push(skipped);
  }
}

function runBatch({ start, end, snapshots }: Batch): BatchResult {
  values.load(snapshots.values);
  cells.load(snapshots.cells);
  states.rebase(snapshots.states);
  classes.rebase(snapshots.classes);
  layout ??= new Layout(setup.shapes, codec, cells);
  layout.readNewCells();
  expander ??= createExpander(layout);
  steps.length = stepEnds.length = 0;
  withinBudget(budget, () => {
    for (let i = start; i < end && Atomics.load(signals, signal.recalled) < start; i++)
      expandOrSkip(i);
  });
  return {
    stepEnds: stepEnds.toArray(),
    steps: steps.toArray(),
    states: states.log.toArray(),
    classes: classes.log.toArray(),
    hasIgnoredUpdate: ignoredUpdates.count > 0,
    heapBytes: getHeapStatistics().total_physical_size,
  };
}

function notifyCoordinator(): void {
  Atomics.add(signals, signal.replies, 1);
  Atomics.notify(signals, signal.replies);
}

port.on('message', (batch: Batch) => {
  const result = runBatch(batch);
  port.postMessage(
    result,
    [result.steps, result.states, result.classes].map(({ buffer }) => buffer as ArrayBuffer),
  );
  notifyCoordinator();
});
notifyCoordinator();
