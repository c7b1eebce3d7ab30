/**
 * Runs a read-only transaction in two rounds, without locking or writing anything. The first round
 * reads every item, and the second confirms that none has changed since.
 *
 * Invariant: The second round starts only after the first has finished, so all returned values were
 * current at the moment between the rounds.
 */
import type { StepClient } from './stepClient.ts';
import type { Answers, ReadResult, StepOf } from './steps.ts';

export type ReadAnswer = Exclude<Answers['read' | 'confirm'], { kind: 'done' }>;
type ItemRead = Omit<StepOf<'read'>, 'kind'>;

/**
 * If a group's log was truncated between the rounds, its leader cannot rule out a write. That is
 * not a real conflict, so the read is tried up to this many times.
 */
const attemptsMax = 3;

export const isSuccessfulRead = (answer: ReadAnswer): answer is ReadResult =>
  answer.kind === 'seen';

async function readAndConfirm(
  steps: StepClient,
  itemReads: readonly ItemRead[],
): Promise<readonly ReadAnswer[]> {
  const firstRound = await Promise.all(
    itemReads.map((itemRead) => steps.sendItemStep({ kind: 'read', ...itemRead })),
  );
  if (!firstRound.every(isSuccessfulRead) || itemReads.length === 1) return firstRound;
  return Promise.all(
    firstRound.map(async (result, i) => {
      const confirmation = await steps.sendItemStep({
        kind: 'confirm',
        key: itemReads[i]!.key,
        position: result.position,
      });
      return confirmation.kind === 'done' ? result : confirmation;
    }),
  );
}

/**
 * Reads the items. They form a consistent snapshot if every answer is `seen` (a successful read),
 * and none is `locked`, `throttled` or `written` (changed between the rounds).
 */
export async function readAtomically(
  steps: StepClient,
  itemReads: readonly ItemRead[],
): Promise<readonly ReadAnswer[]> {
  let answers = await readAndConfirm(steps, itemReads);
  const unchargedReads = itemReads.map(({ key }) => ({ key }));
  for (
    let attempt = 1;
    attempt < attemptsMax && answers.some(({ kind }) => kind === 'written');
    attempt += 1
  )
    answers = await readAndConfirm(steps, unchargedReads);
  return answers;
}
