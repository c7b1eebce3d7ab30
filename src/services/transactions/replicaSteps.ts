/**
 * Executes the steps that replicate a global table between regions, on the leader of an item's
 * group. These steps are batched together with transaction steps.
 *
 * Invariants:
 * - A remote version that wins is written like a client's write, with index updates and a stream
 *   record.
 * - A step for an outdated version of the table's definition has no effect.
 */
import { indexWrites } from '../../item/indexes.ts';
import type { Indexing, Replicating } from '../../item/indexes.ts';
import { readStored } from '../../item/storedText.ts';
import type { Attributes } from '../../item/value.ts';
import { merge, unmark } from '../../protocol/globalTable.ts';
import { accept, learn, promise } from '../../protocol/strongTable.ts';
import type { State } from '../../protocol/strongTable.ts';
import type { KeyValue } from '../../protocol/replication/commandLog.ts';
import { fenceOf, inTable } from '../../storage/placement.ts';
import type { Look } from './draft.ts';
import { guardedIfAny, singleWrites } from './guards.ts';
import type { StepPlace } from './itemSteps.ts';
import type { Answers, StepOf } from './steps.ts';
import {
  acceptorAt,
  acceptorWrites,
  copyAt,
  markWrites,
  stampWrite,
  voteFor,
} from '../global/copies.ts';
import type { Copy } from '../global/copies.ts';

export type ReplicaStep = StepOf<'copy' | 'merge' | 'unmark' | 'vote'>;

interface Decided {
  readonly answer: Answers[ReplicaStep['is']];
  readonly writes?: readonly KeyValue[];
}

interface At extends StepPlace {
  readonly look: Look;
  readonly fence: number;
  readonly indexing: Indexing;
  readonly replicas: Replicating;
}

const done = { is: 'done' } as const;

const itemIn = (text: string | null): Attributes | undefined =>
  text === null ? undefined : readStored(text);

function copy({ key, to }: StepOf<'copy'>, { replicas, look }: At): Decided {
  const isMarked = look(inTable(key, to)) !== null;
  return { answer: { is: 'copy', copy: copyAt(key, replicas, look), isMarked } };
}

/** Clears any accepted proposal for this version or an earlier one, since it is now decided. */
function learnWrites(key: string, chosen: Copy, { replicas, look }: At): readonly KeyValue[] {
  const before = acceptorAt(key, replicas, look);
  return acceptorWrites(key, replicas, before, learn(before, voteFor(chosen)) ?? before);
}

function mergeIn({ key, copy: sent, marks }: StepOf<'merge'>, at: At): Decided {
  const { replicas, look, indexing } = at;
  const own = copyAt(key, replicas, look);
  if (merge(own, sent) === own) return { answer: done };
  const guarded = guardedIfAny(key, look);
  const guards = guarded === undefined ? [] : singleWrites(key, guarded, sent.value);
  if (guards === undefined) return { answer: { is: 'locked', by: guarded!.holder! } };
  const writes = [
    { key, value: sent.value },
    stampWrite(key, replicas, sent),
    ...markWrites(key, marks, sent.value),
    ...indexWrites(indexing, itemIn(own.value), itemIn(sent.value), at),
    ...(replicas.isStrong === true ? learnWrites(key, sent, at) : []),
    ...guards,
  ];
  return { answer: done, writes };
}

function unmarkIn({ key, to, sent }: StepOf<'unmark'>, { replicas, look }: At): Decided {
  const isCarried = unmark(copyAt(key, replicas, look), sent);
  return { answer: done, writes: isCarried ? [{ key: inTable(key, to), value: null }] : [] };
}

function voted(before: State<Copy>, { ballot, proposal }: StepOf<'vote'>): State<Copy> | undefined {
  if (ballot === undefined) return before;
  if (proposal === undefined) return promise(before, ballot);
  return accept(before, voteFor(proposal, ballot));
}

function vote(step: StepOf<'vote'>, { replicas, look }: At): Decided {
  const before = acceptorAt(step.key, replicas, look);
  const after = voted(before, step);
  if (after === undefined) return { answer: { is: 'refused', promised: before.promised } };
  return {
    answer: step.proposal === undefined ? { is: 'vote', vote: after.vote } : done,
    writes: acceptorWrites(step.key, replicas, before, after),
  };
}

function decided(step: ReplicaStep, at: At): Decided {
  switch (step.is) {
    case 'copy':
      return copy(step, at);
    case 'merge':
      return mergeIn(step, at);
    case 'unmark':
      return unmarkIn(step, at);
    case 'vote':
      return vote(step, at);
  }
}

export function takeReplicaStep(step: ReplicaStep, place: StepPlace): Decided['answer'] {
  const { draft } = place;
  const look: Look = (key) => draft.get(key);
  const { version, indexing } = step.shape;
  const fence = Number(look(fenceOf(step.key)));
  if (version < fence) return { is: 'stale' };
  const replicas = indexing?.replicas;
  if (indexing === undefined || replicas === undefined) throw new Error('its table is not global');
  const { answer, writes = [] } = decided(step, { ...place, look, fence, indexing, replicas });
  for (const { key, value } of writes) draft.set(key, value);
  return answer;
}
