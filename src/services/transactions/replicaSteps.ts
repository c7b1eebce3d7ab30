/**
 * Executes the steps that replicate a global table between regions, on the leader of an item's
 * group. These steps are batched together with transaction steps.
 *
 * A mark is a record saying that an item still has to be sent to the table's replica in another
 * region (`to`). The steps are:
 * - `copy` reads the local version of an item, and whether it is marked for `to`.
 * - `merge` applies a remote version if it wins, and marks it for the replicas in `marks`.
 * - `unmark` removes a mark, unless the item has changed since the version that was `sent`.
 * - `vote` runs the item's Paxos acceptor, for strongly consistent tables.
 *
 * Invariants:
 * - A remote version that wins is written like a client's write, with index updates and a stream
 *   record.
 * - A step has no effect if its table definition (`shape`) is older than the fence, the oldest
 *   version for which the group accepts writes.
 */
import { indexWrites } from '../../item/indexes.ts';
import type { Indexing, GlobalTableInfo } from '../../item/indexes.ts';
import { decodeStoredItem } from '../../item/storedText.ts';
import type { Attributes } from '../../item/value.ts';
import { merge, unmark } from '../../protocol/globalTable.ts';
import { accept, learn, promise } from '../../protocol/strongTable.ts';
import type { State } from '../../protocol/strongTable.ts';
import type { KeyValue } from '../../protocol/replication/commandLog.ts';
import { fenceOf, keyInTable } from '../../storage/placement.ts';
import type { Lookup } from './draft.ts';
import { readGuardIfPresent, guardWritesForPlainWrite } from './guards.ts';
import type { StepContext } from './itemSteps.ts';
import type { Answers, StepOf } from './steps.ts';
import {
  readAcceptorState,
  acceptorWrites,
  readCopy,
  markWrites,
  stampWrite,
  voteFor,
} from '../global/copies.ts';
import type { ItemCopy } from '../global/copies.ts';

export type ReplicaStep = StepOf<'copy' | 'merge' | 'unmark' | 'vote'>;

interface StepResult {
  readonly answer: Answers[ReplicaStep['is']];
  readonly writes?: readonly KeyValue[];
}

interface ReplicaStepContext extends StepContext {
  readonly lookup: Lookup;
  readonly fence: number;
  readonly indexing: Indexing;
  readonly replicas: GlobalTableInfo;
}

const done = { is: 'done' } as const;

const parseItem = (text: string | null): Attributes | undefined =>
  text === null ? undefined : decodeStoredItem(text);

function copy({ key, to }: StepOf<'copy'>, { replicas, lookup }: ReplicaStepContext): StepResult {
  const isMarked = lookup(keyInTable(key, to)) !== null;
  return { answer: { is: 'copy', copy: readCopy(key, replicas, lookup), isMarked } };
}

/** Clears any accepted proposal for this version or an earlier one, since it is now decided. */
function learnWrites(
  key: string,
  chosen: ItemCopy,
  { replicas, lookup }: ReplicaStepContext,
): readonly KeyValue[] {
  const before = readAcceptorState(key, replicas, lookup);
  return acceptorWrites(key, replicas, before, learn(before, voteFor(chosen)) ?? before);
}

function executeMerge(
  { key, copy: sent, marks }: StepOf<'merge'>,
  context: ReplicaStepContext,
): StepResult {
  const { replicas, lookup, indexing } = context;
  const local = readCopy(key, replicas, lookup);
  if (merge(local, sent) === local) return { answer: done };
  const guarded = readGuardIfPresent(key, lookup);
  const guards = guarded === undefined ? [] : guardWritesForPlainWrite(key, guarded, sent.value);
  if (guards === undefined) return { answer: { is: 'locked', by: guarded!.holder! } };
  const writes = [
    { key, value: sent.value },
    stampWrite(key, replicas, sent),
    ...markWrites(key, marks, sent.value),
    ...indexWrites(indexing, parseItem(local.value), parseItem(sent.value), context),
    ...(replicas.isStrong === true ? learnWrites(key, sent, context) : []),
    ...guards,
  ];
  return { answer: done, writes };
}

function executeUnmark(
  { key, to, sent }: StepOf<'unmark'>,
  { replicas, lookup }: ReplicaStepContext,
): StepResult {
  const isDelivered = unmark(readCopy(key, replicas, lookup), sent);
  return { answer: done, writes: isDelivered ? [{ key: keyInTable(key, to), value: null }] : [] };
}

function nextAcceptorState(
  before: State<ItemCopy>,
  { ballot, proposal }: StepOf<'vote'>,
): State<ItemCopy> | undefined {
  if (ballot === undefined) return before;
  if (proposal === undefined) return promise(before, ballot);
  return accept(before, voteFor(proposal, ballot));
}

function vote(step: StepOf<'vote'>, { replicas, lookup }: ReplicaStepContext): StepResult {
  const before = readAcceptorState(step.key, replicas, lookup);
  const after = nextAcceptorState(before, step);
  if (after === undefined) return { answer: { is: 'refused', promised: before.promised } };
  return {
    answer: step.proposal === undefined ? { is: 'vote', vote: after.vote } : done,
    writes: acceptorWrites(step.key, replicas, before, after),
  };
}

function dispatch(step: ReplicaStep, context: ReplicaStepContext): StepResult {
  switch (step.is) {
    case 'copy':
      return copy(step, context);
    case 'merge':
      return executeMerge(step, context);
    case 'unmark':
      return executeUnmark(step, context);
    case 'vote':
      return vote(step, context);
  }
}

export function executeReplicaStep(step: ReplicaStep, context: StepContext): StepResult['answer'] {
  const { draft } = context;
  const lookup: Lookup = (key) => draft.get(key);
  const { version, indexing } = step.shape;
  const fence = Number(lookup(fenceOf(step.key)));
  if (version < fence) return { is: 'stale' };
  const replicas = indexing?.replicas;
  if (indexing === undefined || replicas === undefined) throw new Error('its table is not global');
  const { answer, writes = [] } = dispatch(step, { ...context, lookup, fence, indexing, replicas });
  for (const { key, value } of writes) draft.set(key, value);
  return answer;
}
