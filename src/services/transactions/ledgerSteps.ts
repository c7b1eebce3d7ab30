/**
 * Executes the transaction steps that concern the ledger (the replicated table of transaction
 * states), on the leader of a ledger group. Entries are keyed by idempotency token.
 *
 * The ledger keeps its own time, which sweepers (background tasks that clean up after coordinators)
 * advance.
 *
 * Invariant: The ledger's time never runs faster than real time, whatever any wall clock says. A
 * sweeper advances it by the time elapsed since the sweeper last read it, and only if no other
 * sweeper has advanced it meanwhile.
 */
import * as transaction from '../../protocol/transaction.ts';
import type { DecidedEntry } from '../../protocol/transaction.ts';
import { itemKeyPrefix, tableIdLength } from '../../storage/placement.ts';
import type { Draft } from './draft.ts';
import type { Answers, LedgerStep, LedgerEntry, StepOf } from './steps.ts';

/** The largest step by which the ledger's time advances, and therefore how far it may lag. */
const advanceMsMax = 2_000;
/** How long idempotency tokens are retained: ten minutes, as in DynamoDB, plus the possible lag. */
export const tokenRetentionMs = 600_000 + advanceMsMax;

const prefixOf = (name: string): string => itemKeyPrefix + name.padEnd(tableIdLength, '-');
/**
 * The key prefix of running transactions, which is followed by the token. Sweepers scan all of
 * them, so they are stored apart from the many finished ones.
 */
export const runningPrefix = prefixOf('ledger-running');
const donePrefix = prefixOf('ledger-done');
/** The key prefix of an index that lists the tokens of finished transactions, oldest first. */
export const expiryPrefix = prefixOf('ledger-aged');
/**
 * The key of the latest timestamp seen. Every coordinator receives that timestamp from `begin`,
 * which synchronizes their clocks.
 */
const latestStampKey = prefixOf('ledger-latest');
const timeKey = prefixOf('ledger-time');

export const expiryKey = (atMs: number, token = ''): string =>
  expiryPrefix + String(atMs).padStart(16, '0') + token;

export const readLedgerTime = (draft: Draft): number => Number(draft.get(timeKey));

export function readLedgerEntry(draft: Draft, token: string): LedgerEntry | undefined {
  const text = draft.get(runningPrefix + token) ?? draft.get(donePrefix + token);
  return text === null ? undefined : (JSON.parse(text) as LedgerEntry);
}

function begin(
  { token, stamp, digest, parts }: StepOf<'begin'>,
  entry: LedgerEntry | undefined,
  draft: Draft,
): Answers['begin'] {
  const newEntry = transaction.begin(entry, stamp, readLedgerTime(draft));
  if (newEntry === undefined) return { kind: 'found', entry: entry! };
  draft.set(runningPrefix + token, JSON.stringify({ token, digest, parts, ...newEntry }));
  const latestStamp = draft.get(latestStampKey) ?? '';
  if (stamp > latestStamp) draft.set(latestStampKey, stamp);
  return { kind: 'begun', latest: latestStamp };
}

function recordDecision(
  step: StepOf<'decide' | 'recover'>,
  entry: LedgerEntry | undefined,
  draft: Draft,
): Answers['decide'] {
  const decidedEntry: DecidedEntry | undefined =
    step.kind === 'decide'
      ? transaction.decide(entry, step.stamp, step.isAgreed)
      : transaction.recover(entry, step.stamp);
  // The transaction has finished. Its entry stays in the ledger only if it committed; otherwise the
  // answer is `over`, meaning that no decision is recorded any more.
  if (decidedEntry === undefined) return { kind: entry?.stamp === step.stamp ? 'commit' : 'over' };
  if (decidedEntry.state !== entry?.state)
    draft.set(runningPrefix + step.token, JSON.stringify({ ...entry, ...decidedEntry }));
  return { kind: decidedEntry.state };
}

function finish(
  { token, stamp }: StepOf<'finish'>,
  entry: LedgerEntry | undefined,
  draft: Draft,
): void {
  const finishedEntry = transaction.finish(entry, stamp, readLedgerTime(draft));
  if (finishedEntry === undefined) return;
  draft.set(runningPrefix + token, null);
  if (finishedEntry === null || entry?.digest === undefined) return;
  draft.set(donePrefix + token, JSON.stringify({ ...entry, ...finishedEntry, parts: [] }));
  draft.set(expiryKey(finishedEntry.atMs, token), token);
}

function deleteExpiredEntry(entry: LedgerEntry | undefined, draft: Draft): void {
  if (
    entry === undefined ||
    !transaction.forget(entry, { nowMs: readLedgerTime(draft), keptMs: tokenRetentionMs })
  )
    return;
  draft.set(donePrefix + entry.token, null);
  draft.set(expiryKey(entry.atMs, entry.token), null);
}

function advanceTime({ fromMs, byMs }: StepOf<'advance'>, draft: Draft): Answers['advance'] {
  if (fromMs === readLedgerTime(draft) && byMs > 0)
    draft.set(timeKey, String(fromMs + Math.min(byMs, advanceMsMax)));
  return { kind: 'time', nowMs: readLedgerTime(draft) };
}

export function executeLedgerStep(step: LedgerStep, draft: Draft): Answers[LedgerStep['kind']] {
  if (step.kind === 'advance') return advanceTime(step, draft);
  const entry = readLedgerEntry(draft, step.token);
  switch (step.kind) {
    case 'begin':
      return begin(step, entry, draft);
    case 'decide':
    case 'recover':
      return recordDecision(step, entry, draft);
    case 'look':
      return { kind: 'found', entry: entry ?? null };
    case 'finish':
      finish(step, entry, draft);
      return { kind: 'done' };
    case 'forget':
      deleteExpiredEntry(entry, draft);
      return { kind: 'done' };
  }
}
