/**
 * Checks the parts of a step's answer that specs/transaction/Transaction.tla does not model: owners,
 * log positions, lock holders and ledger entries. A coordinator relies on them, but a wrong one
 * harms a client only in a rare schedule.
 */
import { isDeepStrictEqual } from 'node:util';
import { Draft } from '../../../src/services/transactions/draft.ts';
import { readGuardedItem } from '../../../src/services/transactions/guards.ts';
import { readLedgerEntry } from '../../../src/services/transactions/ledgerSteps.ts';
import type { ChosenItems } from './chosenItems.ts';
import type { EffectiveStep } from './chosenSteps.ts';

/** Returns what is wrong with the answer. `chosen` is the state just before the step. */
export function checkAnswer(
  { group, slot, transactionStep }: EffectiveStep,
  chosen: ChosenItems,
): string | undefined {
  if (transactionStep === undefined) return undefined;
  const { step, answer } = transactionStep;
  if (answer.kind === 'again' || answer.kind === 'broken') return undefined;
  const lookup = chosen.lookup(group);
  const differs = (name: string, given: unknown, expected: unknown): string | undefined =>
    isDeepStrictEqual(given, expected)
      ? undefined
      : `${name} is ${JSON.stringify(given)} instead of ${JSON.stringify(expected)}`;
  if (answer.kind === 'marked') return differs('the slot', answer.slot, slot);
  if ('key' in step) {
    if (!chosen.owns(group, step.key))
      return answer.kind === 'moved' ? undefined : 'the group does not own the key';
    if (answer.kind === 'moved') return 'the group owns the key';
    // The second round looks for writes in the slots after this position.
    if (answer.kind === 'seen') return differs('the position', answer.position, slot - 1);
    if (answer.kind !== 'locked') return undefined;
    return differs('the holder', answer.by, readGuardedItem(step.key, lookup).holder);
  }
  if (!('token' in step)) return undefined;
  const entry = readLedgerEntry(new Draft(lookup), step.token);
  if (answer.kind === 'found') return differs('the entry', answer.entry, entry ?? null);
  const isListed = 'stamp' in step && entry?.stamp === step.stamp;
  return answer.kind === 'over' && isListed ? 'the ledger still has the transaction' : undefined;
}
