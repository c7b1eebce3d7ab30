/**
 * Maps a step to the action of specs/transaction/Transaction.tla that it claims to be, and to the
 * relevant state before and after it.
 *
 * Invariant: the state before is the chosen state, not the one that the leader saw. The state after
 * includes the leader's writes.
 */
import { outcomeOf, readChange } from '../../../src/item/change.ts';
import { Refused } from '../../../src/item/refused.ts';
import { readStored, storedText } from '../../../src/item/storedText.ts';
import { init } from '../../../src/protocol/transaction.ts';
import type { Decision } from '../../../src/protocol/transaction.ts';
import { Draft } from '../../../src/services/transactions/draft.ts';
import type { Look } from '../../../src/services/transactions/draft.ts';
import { guarded } from '../../../src/services/transactions/guards.ts';
import { entryIn, timeIn } from '../../../src/services/transactions/ledgerSteps.ts';
import type { Answer, LedgerStep, StepOf } from '../../../src/services/transactions/steps.ts';
import type { ChosenItems } from './chosenItems.ts';
import type { Counted } from './chosenSteps.ts';
import { isDecide, unknown } from './progress.ts';
import type { Progress } from './progress.ts';
import type { Judged, Op, Side } from './states.ts';

export interface Around extends Pick<Counted, 'group' | 'writes'> {
  readonly chosen: ChosenItems;
  /** The progress of the step's transaction, before and after the step. */
  readonly progress: readonly [Progress, Progress];
}

type OfItem = StepOf<'prepare' | 'release' | 'read' | 'confirm'>;

const nothing: Side = {
  item: init,
  entry: undefined,
  nowMs: 0,
  tx: unknown,
  read: { round: 0, value: null, isWritten: false },
  writes: 0,
};

/** An item's state is the one that its owner has. Writes to it by any other group are invisible. */
function aboutItem(action: string, key: string, { chosen, group, writes, progress }: Around): Judged {
  const owner = chosen.ownerOf(group, key);
  const isElsewhere = owner !== group;
  const written = chosen.lookup(owner, isElsewhere ? [] : writes);
  return {
    claim: { action, stamp: '', key, isElsewhere },
    before: { ...nothing, tx: progress[0], item: guarded(key, chosen.lookup(owner)) },
    after: { ...nothing, tx: progress[1], item: guarded(key, written) },
  };
}

/**
 * The item after the change. Undefined if the condition is false or the change is invalid for this
 * item.
 */
function resultOf(step: StepOf<'prepare'>, seen: string | null): string | null | undefined {
  try {
    const change = { ...readChange(step.change), indexing: step.shape.indexing };
    const outcome = outcomeOf(change, seen === null ? undefined : readStored(seen));
    if (outcome.kind === 'conditionFailed') return undefined;
    if (step.isCheck) return seen;
    return outcome.item === undefined ? null : storedText(outcome.item);
  } catch (error) {
    if (error instanceof Refused) return undefined;
    throw error;
  }
}

/**
 * The spec has no expressions, so this returns the spec operation that has the same effect on this
 * item.
 */
function opOf(step: StepOf<'prepare'>, seen: string | null): Op {
  const value = resultOf(step, seen);
  if (value === undefined) return { kind: seen === null ? 'check' : 'insert' };
  return value === null ? { kind: 'delete' } : { kind: 'put', value };
}

/**
 * A sweep that finds no ledger entry for a lock sends a cancel, even if the transaction has
 * committed and finished in the meantime. The lock is gone by then, so the cancel must behave
 * exactly like a repeated commit.
 */
function decisionOf({ decision }: StepOf<'release'>, { isFinished, sent }: Progress): Decision {
  return isFinished && sent.has('commit') ? 'commit' : decision;
}

export function ofItem(step: OfItem, answer: Answer, around: Around): Judged {
  const action = { prepare: 'Prepare', release: 'Release', read: 'Read', confirm: 'Confirm' };
  const { claim, before, after } = aboutItem(action[step.is], step.key, around);
  switch (step.is) {
    case 'prepare': {
      const op = opOf(step, before.item.value);
      return { claim: { ...claim, stamp: step.stamp, op }, before, after };
    }
    case 'release': {
      // While the lock still exists, the decision that was actually sent applies.
      const isLocked = before.item.lock?.stamp === step.stamp;
      const decision = isLocked ? step.decision : decisionOf(step, before.tx);
      return { claim: { ...claim, stamp: step.stamp, decision }, before, after };
    }
    case 'read': {
      if (answer.is !== 'seen') return { claim, before, after };
      const read = { round: 1, value: answer.value, isWritten: false } as const;
      return { claim, before, after: { ...after, read } };
    }
    case 'confirm': {
      const isWritten = around.chosen.isChangedAfter(step.position, step.key);
      const first = { round: 1, value: null, isWritten } as const;
      const read = answer.is === 'done' ? ({ ...first, round: 2 } as const) : first;
      return { claim, before: { ...before, read: first }, after: { ...after, read } };
    }
  }
}

/**
 * The claim for an item whose value or guard an entry writes, although none of the entry's steps
 * concerns that item.
 */
export function ofWrite(key: string, around: Omit<Around, 'progress'>): Judged {
  const { claim, before, after } = aboutItem('Write', key, { ...around, progress: [unknown, unknown] });
  return { claim, before, after: { ...after, writes: 1 } };
}

/**
 * The claim for an item that a split moves to a child. It compares the parent's chosen state with
 * the initial state of a replica of the child.
 */
export function ofSplit(key: string, lookups: { readonly inParent: Look; readonly inChild: Look }): Judged {
  const [inParent, inChild] = [guarded(key, lookups.inParent), guarded(key, lookups.inChild)];
  return {
    claim: { action: 'Split', stamp: '', key },
    before: { ...nothing, item: inParent },
    after: { ...nothing, item: inChild, parentFloor: inParent.floor },
  };
}

function ledgerSide(step: LedgerStep, draft: Draft, tx: Progress): Side {
  const entry = 'token' in step ? entryIn(draft, step.token) : undefined;
  return { ...nothing, entry, nowMs: timeIn(draft), tx };
}

/**
 * A request without an idempotency token cannot be retried, so the code drops its ledger entry
 * immediately, whereas the spec keeps it as done. This restores the entry.
 */
function asIfKept({ entry, tx }: Side, after: Side): Side {
  if (tx.hasToken || entry?.state !== 'commit' || after.entry !== undefined) return after;
  return { ...after, entry: { ...entry, state: 'done', atMs: after.nowMs } };
}

export function ofLedger(step: LedgerStep, { chosen, group, writes, progress }: Around): Judged {
  const before = ledgerSide(step, new Draft(chosen.lookup(group)), progress[0]);
  const after = ledgerSide(step, new Draft(chosen.lookup(group, writes)), progress[1]);
  const stamp = 'stamp' in step ? step.stamp : '';
  const as = (action: string, seen = after): Judged => {
    return { claim: { action, stamp }, before, after: seen };
  };
  switch (step.is) {
    case 'begin':
      return as('Begin');
    case 'decide':
    case 'recover':
      return as(isDecide(before.tx, step) ? 'Decide' : 'Recover');
    case 'finish':
      return as('Finish', asIfKept(before, after));
    case 'forget':
      return as('Forget');
    case 'look':
      return as('none');
    case 'advance':
      // The spec advances time by one millisecond per step. Only the first of those steps is
      // checked.
      return as('Advance', { ...after, nowMs: Math.min(after.nowMs, before.nowMs + 1) });
  }
}
