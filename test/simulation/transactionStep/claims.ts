/**
 * Which action of specs/transaction/Transaction.tla a step claims to be, and what it is about before and after. What
 * must hold: the state before is the chosen one, not what the leader saw; the one after has the leader's writes.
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
  /** Of the step's transaction, before its answer and after. */
  readonly txs: readonly [Progress, Progress];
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

/** An item is what its owner has: what another group writes of it does not show. */
function aboutItem(action: string, key: string, { chosen, group, writes, txs }: Around): Judged {
  const owner = chosen.ownerOf(group, key);
  const isElsewhere = owner !== group;
  const written = chosen.look(owner, isElsewhere ? [] : writes);
  return {
    claim: { action, stamp: '', key, isElsewhere },
    before: { ...nothing, tx: txs[0], item: guarded(key, chosen.look(owner)) },
    after: { ...nothing, tx: txs[1], item: guarded(key, written) },
  };
}

/** Undefined: its condition does not hold, or it cannot be done to this item. */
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

/** The spec knows no expressions: of its operations the one that does the same to this item. */
function opOf(step: StepOf<'prepare'>, seen: string | null): Op {
  const value = resultOf(step, seen);
  if (value === undefined) return { kind: seen === null ? 'check' : 'insert' };
  return value === null ? { kind: 'delete' } : { kind: 'put', value };
}

/**
 * A sweep that finds no entry for a lock sends a cancel, also where the transaction has committed and finished since.
 * That has to do just what its commit would do again: the lock is gone.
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
      // Where a lock is still there, the decision that was sent is the one that counts.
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

/** Of an item that an entry writes, or whose guard it does, though no step of it is about that item. */
export function ofWrite(key: string, around: Omit<Around, 'txs'>): Judged {
  const { claim, before, after } = aboutItem('Write', key, { ...around, txs: [unknown, unknown] });
  return { claim, before, after: { ...after, writes: 1 } };
}

/** Of an item that a split gives to a child: what the parent had chosen of it, and what a replica of the child begins with. */
export function ofSplit(key: string, looks: { readonly had: Look; readonly has: Look }): Judged {
  const [had, has] = [guarded(key, looks.had), guarded(key, looks.has)];
  return {
    claim: { action: 'Split', stamp: '', key },
    before: { ...nothing, item: had },
    after: { ...nothing, item: has, parentFloor: had.floor },
  };
}

function ledgerSide(step: LedgerStep, draft: Draft, tx: Progress): Side {
  const entry = 'token' in step ? entryIn(draft, step.token) : undefined;
  return { ...nothing, entry, nowMs: timeIn(draft), tx };
}

/** Nobody can come again without a token: such an entry is dropped at once, where the spec keeps it as done. */
function asIfKept({ entry, tx }: Side, after: Side): Side {
  if (tx.hasToken || entry?.state !== 'commit' || after.entry !== undefined) return after;
  return { ...after, entry: { ...entry, state: 'done', atMs: after.nowMs } };
}

export function ofLedger(step: LedgerStep, { chosen, group, writes, txs }: Around): Judged {
  const before = ledgerSide(step, new Draft(chosen.look(group)), txs[0]);
  const after = ledgerSide(step, new Draft(chosen.look(group, writes)), txs[1]);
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
      // Of so many steps as milliseconds have passed, the first.
      return as('Advance', { ...after, nowMs: Math.min(after.nowMs, before.nowMs + 1) });
  }
}
