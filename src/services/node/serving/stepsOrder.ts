/**
 * Turns a batch of transaction steps into one entry of their group's log.
 *
 * Invariants:
 * - The steps are answered only once everything that they read is chosen.
 * - If none of them writes, no entry is logged and the batch is a strongly consistent read.
 */
import { channel } from 'node:diagnostics_channel';
import type { Decide } from '../../../protocol/replication/calls.ts';
import { valueIn } from '../../../protocol/replication/commandLog.ts';
import type { CommandLog } from '../../../protocol/replication/commandLog.ts';
import { ItemsDamaged } from '../../../storage/items/itemCodec.ts';
import { rangeKey } from '../../../storage/placement.ts';
import type { Replica } from '../../replica/replica.ts';
import { Draft } from '../../transactions/draft.ts';
import { takeItemStep } from '../../transactions/itemSteps.ts';
import type { StepPlace } from '../../transactions/itemSteps.ts';
import { takeLedgerStep } from '../../transactions/ledgerSteps.ts';
import { readSteps } from '../../transactions/readSteps.ts';
import { stepsKey } from '../../transactions/steps.ts';
import type { Answer, Step } from '../../transactions/steps.ts';
import type { NodeAdmission } from './nodeAdmission.ts';
import { stepAddsData } from './growth.ts';
import { hasKey } from './owned.ts';
import { wellFormed } from './writeOrders.ts';
import type { Write, WriteOrder } from './writeOrders.ts';

/**
 * An entry ends with the step that brings its reads, writes and responses to this size. Log records
 * are limited in size, and the node does nothing else while it builds one.
 */
const lengthEnough = 1 << 19;
/**
 * How far back the log is searched to validate the second round of a read. An older read counts as
 * overwritten.
 */
const slotsBackMax = 10_000;
const again: Answer = { is: 'again' };

export interface StepsAsked {
  readonly bornMs: number | undefined;
  readonly replica: Replica;
  readonly admission: Pick<NodeAdmission, 'charge'>;
  /** Why steps that add data are rejected, if they are. */
  readonly whyNoGrowth?: string | undefined;
}

/** A step that a leader has just applied to a draft entry, which may never be chosen. */
export interface StepTaken {
  readonly replica: Replica;
  readonly call: string;
  readonly draft: Draft;
  readonly step: Step;
  readonly answer: Answer;
  /** Whether this is the last step of its request. */
  readonly isLast: boolean;
}

/**
 * Publishes each `StepTaken` for trace validation, since a log entry holds only the combined writes
 * of its steps.
 */
export const stepsTaken = channel('triad.steps');

function isWrittenIn(log: CommandLog, position: number, key: string): boolean {
  if (position < Math.max(log.base, log.length - slotsBackMax)) return true;
  return log.slice(position + 1).some((command) => valueIn(command, key) !== undefined);
}

function take(step: Step, at: StepPlace, asked: StepsAsked): Answer {
  const { replica, admission, whyNoGrowth } = asked;
  if (step.is === 'mark') {
    at.draft.set(stepsKey, null);
    return { is: 'marked', slot: at.slot };
  }
  if (!('key' in step)) return takeLedgerStep(step, at.draft);
  const { key } = step;
  const range = at.draft.get(rangeKey);
  if (!hasKey(replica.calls.rangeIn(range), key)) return { is: 'moved', range: range! };
  if (whyNoGrowth !== undefined && stepAddsData(step)) return { is: 'broken', why: whyNoGrowth };
  const toll = 'toll' in step ? step.toll : undefined;
  const kind = step.is === 'read' ? 'read' : 'write';
  if (toll !== undefined && !admission.charge(replica, { key, kind, toll }))
    return { is: 'throttled' };
  return takeItemStep(step, at);
}

function answerTo(step: Step, at: StepPlace, asked: StepsAsked): Answer {
  try {
    return take(step, at, asked);
  } catch (error) {
    if (error instanceof ItemsDamaged) throw error;
    return { is: 'broken', why: (error as Error).message };
  }
}

export function stepsOrder(
  { token, change }: Extract<Write, { kind: 'change' }>,
  asked: StepsAsked,
): WriteOrder {
  const steps = wellFormed(() => readSteps(change));
  let answer: string | null = null;
  const decide: Decide = (_, slot, look) => {
    const draft = new Draft(look);
    const { replica } = asked;
    const { log } = replica.state;
    const isWrittenSince = (position: number, key: string): boolean =>
      isWrittenIn(log, position, key);
    let length = 0;
    const answers = steps.map((step, nth) => {
      const isFull = length + draft.length >= lengthEnough;
      const own = isFull ? again : answerTo(step, { draft, slot, nth, isWrittenSince }, asked);
      if (stepsTaken.hasSubscribers) {
        const isLast = nth === steps.length - 1;
        const taken: StepTaken = { replica, call: token, draft, step, answer: own, isLast };
        stepsTaken.publish(taken);
      }
      const text = JSON.stringify(own);
      length += text.length;
      return text;
    });
    answer = `[${answers.join()}]`;
    const also = draft.writes;
    return also.length === 0 ? undefined : { value: null, answer, also };
  };
  return {
    call: { token, key: stepsKey, bornMs: asked.bornMs, decide, isPlain: true },
    answerOf: (result) => (result.status === 'failed' ? { status: 'ok', value: answer } : result),
  };
}
