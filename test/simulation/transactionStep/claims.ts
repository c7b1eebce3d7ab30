/**
 * Turns a transaction step of the code into a claim: the action of
 * specs/transaction/Transaction.tla that the step should be, with the relevant state before and
 * after it. A step acts either on an item or on the ledger, which stores the state of each
 * transaction.
 *
 * Invariant: the state before is the chosen (committed) state, not the one that the leader saw. The
 * state after includes the leader's writes.
 */
import { evaluateChange, decodeChange } from '../../../src/item/change.ts';
import { ValidationError } from '../../../src/item/validationError.ts';
import { decodeStoredItem, encodeStoredItem } from '../../../src/item/storedText.ts';
import { init } from '../../../src/protocol/transaction.ts';
import type { Decision } from '../../../src/protocol/transaction.ts';
import { Draft } from '../../../src/services/transactions/draft.ts';
import type { Lookup } from '../../../src/services/transactions/draft.ts';
import { readGuardedItem } from '../../../src/services/transactions/guards.ts';
import { readLedgerEntry, readLedgerTime } from '../../../src/services/transactions/ledgerSteps.ts';
import type { Answer, LedgerStep, StepOf } from '../../../src/services/transactions/steps.ts';
import type { ChosenItems } from './chosenItems.ts';
import type { EffectiveStep } from './chosenSteps.ts';
import { isDecide, initialProgress } from './progress.ts';
import type { Progress } from './progress.ts';
import type { ClaimedStep, Op, StepState } from './states.ts';

export interface StepContext extends Pick<EffectiveStep, 'group' | 'writes'> {
  readonly chosen: ChosenItems;
  /** The progress of the step's transaction, before and after the step. */
  readonly progress: readonly [Progress, Progress];
}

type ItemStep = StepOf<'prepare' | 'release' | 'read' | 'confirm'>;

const emptyState: StepState = {
  item: init,
  entry: undefined,
  nowMs: 0,
  tx: initialProgress,
  read: { round: 0, value: null, isWritten: false },
  writes: 0,
};

/**
 * The claim for a step on one item. The item's state is read from the group that owns it, so writes
 * by any other group are invisible.
 */
function claimForItem(
  action: string,
  key: string,
  { chosen, group, writes, progress }: StepContext,
): ClaimedStep {
  const owner = chosen.ownerOf(group, key);
  const isOnNonOwner = owner !== group;
  const lookupAfterWrites = chosen.lookup(owner, isOnNonOwner ? [] : writes);
  return {
    claim: { action, stamp: '', key, isOnNonOwner },
    before: { ...emptyState, tx: progress[0], item: readGuardedItem(key, chosen.lookup(owner)) },
    after: { ...emptyState, tx: progress[1], item: readGuardedItem(key, lookupAfterWrites) },
  };
}

/**
 * The item after the change. Undefined if the condition is false or the change is invalid for this
 * item.
 */
function itemAfterPrepare(
  step: StepOf<'prepare'>,
  storedItem: string | null,
): string | null | undefined {
  try {
    const change = { ...decodeChange(step.change), indexing: step.shape.indexing };
    const outcome = evaluateChange(
      change,
      storedItem === null ? undefined : decodeStoredItem(storedItem),
    );
    if (outcome.kind === 'conditionFailed') return undefined;
    if (step.isCheck) return storedItem;
    return outcome.item === undefined ? null : encodeStoredItem(outcome.item);
  } catch (error) {
    if (error instanceof ValidationError) return undefined;
    throw error;
  }
}

/**
 * The spec has no expressions, so this returns the spec operation that has the same effect on this
 * item.
 */
function specOperationOf(step: StepOf<'prepare'>, storedItem: string | null): Op {
  const value = itemAfterPrepare(step, storedItem);
  if (value === undefined) return { kind: storedItem === null ? 'check' : 'insert' };
  return value === null ? { kind: 'delete' } : { kind: 'put', value };
}

/**
 * A recovery sweep that finds no ledger entry for a lock sends a cancel, even if the transaction
 * has committed and finished in the meantime. The lock is gone by then, so the cancel must behave
 * exactly like a repeated commit.
 */
function decisionOf({ decision }: StepOf<'release'>, { isFinished, sent }: Progress): Decision {
  return isFinished && sent.has('commit') ? 'commit' : decision;
}

export function claimForItemStep(
  step: ItemStep,
  answer: Answer,
  context: StepContext,
): ClaimedStep {
  const action = { prepare: 'Prepare', release: 'Release', read: 'Read', confirm: 'Confirm' };
  const { claim, before, after } = claimForItem(action[step.kind], step.key, context);
  switch (step.kind) {
    case 'prepare': {
      const op = specOperationOf(step, before.item.value);
      return { claim: { ...claim, stamp: step.stamp, op }, before, after };
    }
    case 'release': {
      // While the lock still exists, the decision that was actually sent applies.
      const isLocked = before.item.lock?.stamp === step.stamp;
      const decision = isLocked ? step.decision : decisionOf(step, before.tx);
      return { claim: { ...claim, stamp: step.stamp, decision }, before, after };
    }
    case 'read': {
      if (answer.kind !== 'seen') return { claim, before, after };
      const read = { round: 1, value: answer.value, isWritten: false } as const;
      return { claim, before, after: { ...after, read } };
    }
    case 'confirm': {
      const isWritten = context.chosen.isChangedAfter(step.position, step.key);
      const firstRound = { round: 1, value: null, isWritten } as const;
      const read = answer.kind === 'done' ? ({ ...firstRound, round: 2 } as const) : firstRound;
      return { claim, before: { ...before, read: firstRound }, after: { ...after, read } };
    }
  }
}

/**
 * The claim for an item whose value or guard (the record with its lock and timestamp) a log entry
 * writes, although none of the entry's steps concerns that item.
 */
export function claimForWrite(key: string, context: Omit<StepContext, 'progress'>): ClaimedStep {
  const { claim, before, after } = claimForItem('Write', key, {
    ...context,
    progress: [initialProgress, initialProgress],
  });
  return { claim, before, after: { ...after, writes: 1 } };
}

/**
 * The claim for an item that a split moves to a child. It compares the parent's chosen state with
 * the initial state of a replica of the child.
 */
export function claimForSplit(
  key: string,
  lookups: { readonly inParent: Lookup; readonly inChild: Lookup },
): ClaimedStep {
  const [inParent, inChild] = [
    readGuardedItem(key, lookups.inParent),
    readGuardedItem(key, lookups.inChild),
  ];
  return {
    claim: { action: 'Split', stamp: '', key },
    before: { ...emptyState, item: inParent },
    after: { ...emptyState, item: inChild, parentFloor: inParent.floor },
  };
}

function ledgerState(step: LedgerStep, draft: Draft, tx: Progress): StepState {
  const entry = 'token' in step ? readLedgerEntry(draft, step.token) : undefined;
  return { ...emptyState, entry, nowMs: readLedgerTime(draft), tx };
}

/**
 * A request without an idempotency token cannot be retried, so the code drops its ledger entry
 * immediately, whereas the spec keeps it as done. This restores the entry.
 */
function withEntryRetained({ entry, tx }: StepState, after: StepState): StepState {
  if (tx.hasToken || entry?.state !== 'commit' || after.entry !== undefined) return after;
  return { ...after, entry: { ...entry, state: 'done', atMs: after.nowMs } };
}

export function claimForLedgerStep(
  step: LedgerStep,
  { chosen, group, writes, progress }: StepContext,
): ClaimedStep {
  const before = ledgerState(step, new Draft(chosen.lookup(group)), progress[0]);
  const after = ledgerState(step, new Draft(chosen.lookup(group, writes)), progress[1]);
  const stamp = 'stamp' in step ? step.stamp : '';
  const claimAs = (action: string, stateAfter = after): ClaimedStep => {
    return { claim: { action, stamp }, before, after: stateAfter };
  };
  switch (step.kind) {
    case 'begin':
      return claimAs('Begin');
    case 'decide':
    case 'recover':
      return claimAs(isDecide(before.tx, step) ? 'Decide' : 'Recover');
    case 'finish':
      return claimAs('Finish', withEntryRetained(before, after));
    case 'forget':
      return claimAs('Forget');
    case 'look':
      // This step only reads a ledger entry, so it must change nothing.
      return claimAs('none');
    case 'advance':
      // The spec advances time by one millisecond per step. Only the first of those steps is
      // checked.
      return claimAs('Advance', { ...after, nowMs: Math.min(after.nowMs, before.nowMs + 1) });
  }
}
