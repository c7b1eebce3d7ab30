/**
 * Runs a read-only transaction in two rounds, without using the ledger or writing anything.
 *
 * Invariant: The second round starts only after the first has finished, so all returned values were
 * current at the moment between the rounds.
 */
import type { StepClient } from './stepClient.ts';
import type { Answers, ReadResult, StepOf } from './steps.ts';

export type ReadAnswer = Exclude<Answers['read' | 'confirm'], { is: 'done' }>;
type ReadPart = Omit<StepOf<'read'>, 'is'>;

/**
 * If a log was truncated between the rounds, its leader cannot rule out a write. That is not a real
 * conflict, so the read is retried.
 */
const attemptsMax = 3;

export const isSuccessfulRead = (answer: ReadAnswer): answer is ReadResult => answer.is === 'seen';

async function readAndConfirm(
  steps: StepClient,
  parts: readonly ReadPart[],
): Promise<readonly ReadAnswer[]> {
  const first = await Promise.all(parts.map((part) => steps.sendItemStep({ is: 'read', ...part })));
  if (!first.every(isSuccessfulRead) || parts.length === 1) return first;
  return Promise.all(
    first.map(async (result, i) => {
      const second = await steps.sendItemStep({
        is: 'confirm',
        key: parts[i]!.key,
        position: result.position,
      });
      return second.is === 'done' ? result : second;
    }),
  );
}

/**
 * Reads the items. They form a consistent snapshot if every answer is `result` (a successful read),
 * and none is `locked`, `throttled` or `written` (changed between the rounds).
 */
export async function readAtomically(
  steps: StepClient,
  parts: readonly ReadPart[],
): Promise<readonly ReadAnswer[]> {
  let answers = await readAndConfirm(steps, parts);
  const unchargedParts = parts.map(({ key }) => ({ key }));
  for (
    let attempt = 1;
    attempt < attemptsMax && answers.some(({ is }) => is === 'written');
    attempt += 1
  )
    answers = await readAndConfirm(steps, unchargedParts);
  return answers;
}
