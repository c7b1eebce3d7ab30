/**
 * Checks the write outcomes that clients report against the frames that they sent and received.
 * This catches a client that guesses even when its guess is right, which a history check cannot do.
 *
 * Invariants:
 * - A write is reported as applied only if an attempt was acknowledged.
 * - A write is reported to have had no effect only if every attempt was rejected.
 * - A write takes a new idempotency token only if every attempt with an earlier token was rejected.
 */
import { OutcomeUnknown } from '../../../src/services/requests/client.ts';
import type { Request, Response } from '../../../src/services/requests/requestCodec.ts';
import { excerpt } from '../failureContext.ts';
import { isRejection } from './responses.ts';

/** The attempts of one call that share an idempotency token. */
interface TokenAttempts {
  readonly payload: string | null;
  /** The number of attempts that were sent and that the client does not know to be rejected. */
  unrejectedCount: number;
  isAcknowledged: boolean;
}

interface Call {
  readonly key: string;
  /**
   * A prefix of the value or change. Attempts are matched by it, because a call may change its
   * token.
   */
  readonly payload: string | null;
  readonly attemptsPerToken: TokenAttempts[];
  /**
   * Whether an identical call overlaps with this one, so that their attempts cannot be told apart.
   */
  isAmbiguous: boolean;
}

export type Outcome = { readonly isApplied: boolean } | { readonly error: unknown };

const prefixOf = (payload: string | null): string | null => payload?.slice(0, 2_000) ?? null;

function checkOutcome({ attemptsPerToken }: Call, outcome: Outcome): string | undefined {
  const unrejected = attemptsPerToken.filter((attempts) => attempts.unrejectedCount > 0);
  if (unrejected.length > 1)
    return 'took a new token while an earlier attempt could still take effect';
  if ('error' in outcome && outcome.error instanceof OutcomeUnknown) return undefined;
  if ('isApplied' in outcome && outcome.isApplied) {
    if (unrejected.some(({ isAcknowledged }) => isAcknowledged)) return undefined;
    return 'is reported as applied, but no attempt was acknowledged';
  }
  if (unrejected.length === 0) return undefined;
  const errorText = 'error' in outcome ? ` (${String(outcome.error)})` : '';
  return `is reported to have had no effect${errorText}, but an attempt was not rejected`;
}

/** Tracks and checks the writes of one client. */
export class OutcomeChecker {
  readonly #openCalls = new Set<Call>();
  readonly #attemptsByToken = new Map<string, TokenAttempts>();

  #callsOf(key: string, payload: string | null): readonly Call[] {
    return [...this.#openCalls].filter(
      (call) => call.key === key && call.payload === prefixOf(payload),
    );
  }

  mayTakeEffect(text: string): boolean {
    return [...this.#attemptsByToken.values()].some(
      ({ unrejectedCount, payload }) => unrejectedCount > 0 && payload?.includes(text) === true,
    );
  }

  /** Registers a new call. Returns a function that checks its outcome. */
  onCallStarted(key: string, payload: string | null): (outcome: Outcome) => string | undefined {
    const identicalCalls = this.#callsOf(key, payload);
    for (const other of identicalCalls) other.isAmbiguous = true;
    const call: Call = {
      key,
      payload: prefixOf(payload),
      attemptsPerToken: [],
      isAmbiguous: identicalCalls.length > 0,
    };
    this.#openCalls.add(call);
    return (outcome) => {
      this.#openCalls.delete(call);
      const violation = call.isAmbiguous ? undefined : checkOutcome(call, outcome);
      return violation && `a write of ${excerpt(key)} ${violation}`;
    };
  }

  /** Registers an attempt. Returns a function to call when the client reads the response. */
  onRequestSent({ key, op }: Request): ((response: Response) => void) | undefined {
    if (!('token' in op)) return undefined;
    const payload = prefixOf(op.kind === 'change' ? op.change : op.value);
    const attempts = this.#attemptsByToken.get(op.token) ?? {
      payload,
      unrejectedCount: 0,
      isAcknowledged: false,
    };
    if (!this.#attemptsByToken.has(op.token)) {
      this.#attemptsByToken.set(op.token, attempts);
      this.#callsOf(key, payload)[0]?.attemptsPerToken.push(attempts);
    }
    attempts.unrejectedCount += 1;
    return (response) => {
      if (isRejection(response)) attempts.unrejectedCount -= 1;
      attempts.isAcknowledged ||= response.status === 'ok';
    };
  }
}
