/** One operation of a client, as it goes from node to node until one answers. */
import type { Toll } from '../admission/toll.ts';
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
  readonly unsure?: boolean;
  readonly overdue?: boolean;
}

/** A node that does not answer for so long is tried no further for this operation. */
const answerMs = 1_000;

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
  const timeoutMs = Math.min(leftMs, answerMs);
  if (!('token' in question.op)) return link.ask(question, timeoutMs);
  // Nodes that have too much to do get to it later, and would never be in time.
  const validMs = Math.min(leftMs, answerMs * (1 + attempt));
  return link.askWrite(question, { ageMs, timeoutMs, validMs });
}
