/**
 * Tracks the progress of a transaction from the responses to its steps. These are the variables of
 * specs/transaction/Transaction.tla that no log stores.
 *
 * Invariant: responses are recorded as given. The spec decides whether they were correct.
 */
import type { Decision } from '../../../src/protocol/transaction.ts';
import type { Answer, Step } from '../../../src/services/transactions/steps.ts';

export interface Progress {
  readonly phase: 'new' | 'preparing' | 'decided';
  readonly keys: readonly string[];
  /** Whether the client gave an idempotency token, and may retry with it. */
  readonly hasToken: boolean;
  readonly votes: ReadonlyMap<string, 'yes' | 'no'>;
  /** The decisions that the ledger has returned for this transaction. */
  readonly sent: ReadonlySet<Decision>;
  /** The keys of the items that have acknowledged the decision. */
  readonly released: ReadonlySet<string>;
  /** Whether the transaction ledger no longer lists the transaction as running. */
  readonly isFinished: boolean;
}

export const initialProgress: Progress = {
  phase: 'new',
  keys: [],
  hasToken: false,
  votes: new Map(),
  sent: new Set(),
  released: new Set(),
  isFinished: false,
};

/** The responses to a prepare that count as a no vote. */
const noVotes: readonly Answer['kind'][] = ['failed', 'invalid', 'late', 'locked'];

/**
 * Whether a step is the spec's `Decide`: every item voted yes (`isAgreed`), or all have voted and
 * one voted no. A repeated decision is the spec's `Recover`. So is the decision of a coordinator
 * that aborts although no item voted no, because the transaction is too large, too late or
 * throttled.
 */
export function isDecide({ phase, keys, votes }: Progress, step: Step): boolean {
  if (step.kind !== 'decide' || phase !== 'preparing') return false;
  return step.isAgreed || (votes.size === keys.length && [...votes.values()].includes('no'));
}

function recordVote(tx: Progress, key: string, { kind }: Answer): Progress {
  if (tx.phase !== 'preparing' || (kind !== 'yes' && !noVotes.includes(kind))) return tx;
  return { ...tx, votes: new Map(tx.votes).set(key, kind === 'yes' ? kind : 'no') };
}

function recordDecision(tx: Progress, step: Step, { kind }: Answer): Progress {
  if (kind !== 'commit' && kind !== 'cancel') return tx;
  const updated = { ...tx, sent: new Set(tx.sent).add(kind) };
  return isDecide(tx, step) ? { ...updated, phase: 'decided', votes: new Map() } : updated;
}

export function recordAnswer(tx: Progress, step: Step, answer: Answer): Progress {
  switch (step.kind) {
    case 'begin': {
      if (answer.kind !== 'begun') return tx;
      const keys = step.parts.map(({ key }) => key);
      return { ...tx, phase: 'preparing', keys, hasToken: step.digest !== undefined };
    }
    case 'prepare':
      return recordVote(tx, step.key, answer);
    case 'decide':
    case 'recover':
      return recordDecision(tx, step, answer);
    case 'release':
      return answer.kind === 'done' ? { ...tx, released: new Set(tx.released).add(step.key) } : tx;
    case 'finish':
      return answer.kind === 'done' ? { ...tx, isFinished: true } : tx;
    default:
      return tx;
  }
}
