/** One operation of a client, as it goes from node to node until one answers. */
import type { Toll } from '../admission/toll.ts';
import { answerMs } from './nodeLink.ts';
import type { Answer, NodeLink } from './nodeLink.ts';
import type { Request } from './requestCodec.ts';

/** For what stands in its group by another rule than a key. */
export interface AskOptions {
  /**
   * The group does not have what is asked for: given what it says of itself, tells which one to go on with;
   * undefined: that answer is the caller's.
   */
  readonly moved?: ((range: string) => number | undefined) | undefined;
  /** Where it cannot be paid the status is `throttled`. */
  readonly toll?: Toll | undefined;
}

export interface Called extends AskOptions {
  readonly group: number;
  readonly op: Request['op'];
  readonly timeoutMs: number;
  readonly signal: AbortSignal | undefined;
  readonly endMs: number;
  /** Of one that was tried at another group before. */
  readonly ageMs?: () => number;
}

/** A write waits one more `answerMs` for each so many characters that it carries. */
const lengthPerWait = 100_000;
/** Close to the time that an election takes anyway, should the leader really be gone. */
const writeAnswerMsMax = 3_000;

type Write = Extract<Request['op'], { readonly token: string }>;

function payloadLength(op: Write): number {
  if (op.kind === 'change') return op.change.length;
  return (op.value?.length ?? 0) + (op.kind === 'cas' ? (op.expected?.length ?? 0) : 0);
}

/**
 * A retry sends the whole value again, usually to a follower and then to the same leader, which adds
 * to the overload that delayed it. Large writes therefore wait longer, but leave time for a retry.
 */
function writeAnswerMs(op: Write, leftMs: number): number {
  const bySize = answerMs * (1 + Math.floor(payloadLength(op) / lengthPerWait));
  return Math.max(answerMs, Math.min(bySize, writeAnswerMsMax, Math.floor(leftMs / 2)));
}

interface Attempt {
  readonly ageMs: () => number;
  readonly leftMs: number;
  /** Its number. */
  readonly attempt: number;
}

export function askLink(
  link: NodeLink,
  question: Omit<Request, 'id' | 'valid'>,
  { ageMs, leftMs, attempt }: Attempt,
): Promise<Answer> {
  if (!('token' in question.op)) return link.ask(question, Math.min(leftMs, answerMs));
  const timeoutMs = Math.min(leftMs, writeAnswerMs(question.op, leftMs));
  // Nodes that have too much to do get to it later, and would never be in time.
  const validMs = Math.min(leftMs, timeoutMs + answerMs * attempt);
  return link.askWrite(question, { ageMs, timeoutMs, validMs });
}
