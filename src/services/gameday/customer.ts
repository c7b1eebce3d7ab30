/**
 * The context that each workload receives, and the retry loop that determines a write's outcome.
 */
import type { Dice } from './dice.ts';
import type { Answer, Call } from './endpointCalls.ts';
import type { Findings } from './findings.ts';
import type { Waiting } from './waiting.ts';

export interface Customer {
  readonly name: string;
  readonly dice: Dice;
  readonly call: Call;
  readonly waiter: Waiting;
  readonly findings: Findings;
}

export interface Settled extends Answer {
  /** Whether an earlier attempt may have taken effect. */
  readonly wasUnknown: boolean;
}

/** Sends a request until a response shows its outcome. The request must be safe to repeat. */
export async function settled(
  { call, waiter }: Pick<Customer, 'call' | 'waiter'>,
  operation: string,
  input: object,
): Promise<Settled> {
  const last: { answer?: Answer; tries: number } = { tries: 0 };
  await waiter.until(async () => {
    last.answer = await call(operation, input);
    last.tries += 1;
    return last.answer.is === 'unknown'
      ? `${operation} still fails with ${said(last.answer)}`
      : undefined;
  });
  return { ...last.answer!, wasUnknown: last.tries > 1 };
}

export const said = ({ error = 'success', body }: Answer): string =>
  body.message === undefined ? error : `${error}: ${body.message}`;

/** Records a finding if the request was refused with any error other than `allowed`. */
export function checkAnswer({ findings }: Customer, answer: Answer, allowed?: string): void {
  const isRight = answer.is !== 'refused' || answer.error === allowed;
  findings.expect('answers', isRight, () => `a valid request got ${said(answer)}`);
}
