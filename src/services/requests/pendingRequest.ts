/**
 * A client operation that is retried at one node after another, and the timeout of each attempt.
 */
import type { CapacityCharge } from '../admission/capacityCharge.ts';
import { attemptTimeoutMs } from './nodeLink.ts';
import type { Answer, NodeLink } from './nodeLink.ts';
import type { Request } from './requestCodec.ts';

/** Options for a request that names its group, instead of being routed by its key. */
export interface RoutingOptions {
  /**
   * Called if the group does not own the key, with the key hash range that it does own. Returns the
   * group to try next, or undefined to pass the response to the caller.
   */
  readonly moved?: ((range: string) => number | undefined) | undefined;
  /**
   * The capacity charge: the read or write units that the request consumes. If the partition cannot
   * cover it, the response's status is `throttled`.
   */
  readonly charge?: CapacityCharge | undefined;
}

export interface PendingRequest extends RoutingOptions {
  readonly group: number;
  readonly op: Request['op'];
  readonly timeoutMs: number;
  readonly signal: AbortSignal | undefined;
  readonly endMs: number;
  /**
   * Returns the time since the first attempt. Set only for a request that was already tried at
   * another group.
   */
  readonly ageMs?: () => number;
}

/**
 * A write's timeout grows by `attemptTimeoutMs` each time its payload grows by this many
 * characters.
 */
const charactersPerTimeout = 100_000;
/**
 * The limit on one write attempt's timeout. If the leader is really gone, electing another takes
 * about this long anyway.
 */
const writeTimeoutMsMax = 3_000;

type Write = Extract<Request['op'], { readonly token: string }>;

function payloadLength(op: Write): number {
  if (op.kind === 'change') return op.change.length;
  return (op.value?.length ?? 0) + (op.kind === 'cas' ? (op.expected?.length ?? 0) : 0);
}

/**
 * The timeout for one attempt of a write. A retry sends the whole value again, usually to a
 * follower and then to the same leader, which adds to the overload that delayed the write. Large
 * writes therefore wait longer, but leave time for a retry.
 */
function writeTimeoutMs(op: Write, remainingMs: number): number {
  const timeoutForSizeMs =
    attemptTimeoutMs * (1 + Math.floor(payloadLength(op) / charactersPerTimeout));
  return Math.max(
    attemptTimeoutMs,
    Math.min(timeoutForSizeMs, writeTimeoutMsMax, Math.floor(remainingMs / 2)),
  );
}

interface Attempt {
  readonly ageMs: () => number;
  /** The time remaining until the whole operation times out. */
  readonly leftMs: number;
  /** The attempt number, starting at 0. */
  readonly attempt: number;
}

export function sendAttempt(
  link: NodeLink,
  request: Omit<Request, 'id' | 'validity'>,
  { ageMs, leftMs: remainingMs, attempt }: Attempt,
): Promise<Answer> {
  const { op } = request;
  const usualMs = 'token' in op ? writeTimeoutMs(op, remainingMs) : attemptTimeoutMs;
  const timeoutMs = Math.min(remainingMs, usualMs + link.extraTimeoutMs);
  if (!('token' in op)) return link.ask(request, timeoutMs);
  // Extend the deadline with each retry, or an overloaded node would never reach the request in
  // time.
  const validMs = Math.min(remainingMs, timeoutMs + attemptTimeoutMs * attempt);
  return link.sendWrite(request, { ageMs, timeoutMs, validMs });
}
