/**
 * Executes the transaction steps that concern items, on the leader of the items' group.
 *
 * Invariants:
 * - A prepare stages the complete new item, so a commit cannot fail.
 * - Indexes are updated only at commit, according to the table's definition at that time.
 *
 * Locks order transactions, and timestamps reject late prepares. Every release leaves its
 * timestamp, and absent items share one per group. Locks are items, so splits and backups carry
 * them. A read's second round checks the log for intervening writes, so items need no versions.
 */
import { outcomeOf, readChange } from '../../item/change.ts';
import { indexWrites } from '../../item/indexes.ts';
import type { DecidedAt } from '../../item/indexes.ts';
import { Refused } from '../../item/refused.ts';
import { attributesBytes } from '../../item/size.ts';
import { readStored, storedText } from '../../item/storedText.ts';
import type { Attributes } from '../../item/value.ts';
import type { KeyValue } from '../../protocol/replication/commandLog.ts';
import * as transaction from '../../protocol/transaction.ts';
import { fenceOf } from '../../storage/placement.ts';
import { replicaWrites } from '../global/copies.ts';
import { takeReplicaStep } from './replicaSteps.ts';
import type { Draft } from './draft.ts';
import { guarded, guardWrites } from './guards.ts';
import type { Guarded } from './guards.ts';
import type { Answers, ItemStep, StepOf, Vote } from './steps.ts';

/** The log entry in which a step is executed. */
export interface StepPlace extends Omit<DecidedAt, 'fence'> {
  readonly draft: Draft;
  /** Returns whether an entry after `position` has written `key`, or may have. */
  readonly isWrittenSince: (position: number, key: string) => boolean;
}

const itemIn = (text: string | null): Attributes | undefined =>
  text === null ? undefined : readStored(text);
const bytesOf = (item: Attributes | undefined): number =>
  item === undefined ? 0 : attributesBytes(item);

function writeAll(draft: Draft, writes: readonly KeyValue[]): void {
  for (const { key, value } of writes) draft.set(key, value);
}

/** Evaluates a step's condition and update on the current item, ignoring other transactions. */
function tried(
  step: StepOf<'prepare'>,
  seen: string | null,
): { readonly vote: Vote; readonly staged?: string | null } {
  const before = itemIn(seen);
  const told = { bytes: bytesOf(before), ...(step.tellsSeen && { seen }) };
  try {
    const outcome = outcomeOf(
      { ...readChange(step.change), indexing: step.shape.indexing },
      before,
    );
    if (outcome.kind === 'conditionFailed') return { vote: { is: 'failed', ...told } };
    if (step.isCheck) return { vote: { is: 'yes', ...told }, staged: seen };
    const { item } = outcome;
    return {
      vote: { is: 'yes', ...told, bytes: Math.max(told.bytes, bytesOf(item)) },
      staged: item === undefined ? null : storedText(item),
    };
  } catch (error) {
    if (error instanceof Refused) return { vote: { is: 'invalid', why: error.message } };
    throw error;
  }
}

function prepare(step: StepOf<'prepare'>, item: Guarded, { draft }: StepPlace): Answers['prepare'] {
  if (step.shape.version < Number(draft.get(fenceOf(step.key)))) return { is: 'stale' };
  // The item is parsed again for every step that refers to it, so its size counts each time.
  draft.length += item.value?.length ?? 0;
  const own = tried(step, item.value);
  const { state, vote } = transaction.prepare(item, step.stamp, own.staged);
  if (vote === 'locked') return { is: 'locked', by: item.holder! };
  if (vote === 'late') return { is: 'late', stamp: transaction.stampOf(item) };
  writeAll(draft, guardWrites(step.key, item, state, step));
  return own.vote;
}

function release(step: StepOf<'release'>, item: Guarded, at: StepPlace): Answers['release'] {
  const { key, shape } = step;
  const { draft } = at;
  const after = transaction.release(item, step.stamp, step.decision);
  const isChanged = after.value !== item.value;
  const isWritten =
    step.decision === 'commit' && item.lock?.stamp === step.stamp && item.isCheck !== true;
  // Even a write that leaves the item unchanged must win over earlier writes in other regions.
  if (isWritten) {
    const fence = Number(draft.get(fenceOf(key)));
    if (shape.version < fence) return { is: 'stale' };
    if (isChanged && shape.indexing !== undefined) {
      const [was, is] = [itemIn(item.value), itemIn(after.value)];
      writeAll(draft, indexWrites(shape.indexing, was, is, { ...at, fence }));
    }
    const written = { indexing: shape.indexing, value: after.value };
    writeAll(
      draft,
      replicaWrites(key, written, (each) => draft.get(each)),
    );
    if (isChanged) draft.set(key, after.value);
  }
  writeAll(draft, guardWrites(key, item, after));
  return { is: 'done' };
}

function read(item: Guarded, { slot }: StepPlace): Answers['read'] {
  const value = transaction.read(item);
  return value === undefined
    ? { is: 'locked', by: item.holder! }
    : { is: 'seen', value, position: slot - 1 };
}

function confirm(
  { key, position }: StepOf<'confirm'>,
  item: Guarded,
  at: StepPlace,
): Answers['confirm'] {
  const isWritten = at.draft.isWritten(key) || at.isWrittenSince(position, key);
  if (transaction.confirm(item, isWritten)) return { is: 'done' };
  return item.holder === undefined ? { is: 'written' } : { is: 'locked', by: item.holder };
}

export function takeItemStep(step: ItemStep, at: StepPlace): Answers[ItemStep['is']] {
  const item = (): Guarded => guarded(step.key, (key) => at.draft.get(key));
  switch (step.is) {
    case 'prepare':
      return prepare(step, item(), at);
    case 'release':
      return release(step, item(), at);
    case 'read':
      return read(item(), at);
    case 'confirm':
      return confirm(step, item(), at);
    default:
      return takeReplicaStep(step, at);
  }
}
