/** What each part of the traffic is given, and how it gets a write to a known end. */
import type { Dice } from './dice.ts';
import type { Answer, Call } from './endpointCalls.ts';
import type { Findings } from './findings.ts';
import type { Waiting } from './waiting.ts';

export interface Customer {
  readonly name: string;
  readonly dice: Dice;
  readonly call: Call;
  readonly waiting: Waiting;
  readonly findings: Findings;
}

export interface Settled extends Answer {
  /** An earlier try may have had an effect. */
  readonly wasUnknown: boolean;
}

/** Sends a request until the answer tells its outcome. Only for what does no harm twice. */
export async function settled(
  { call, waiting }: Pick<Customer, 'call' | 'waiting'>,
  operation: string,
  input: object,
): Promise<Settled> {
  const last: { answer?: Answer; tries: number } = { tries: 0 };
  await waiting.until(async () => {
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

/** `allowed`: the one refusal that the request may get. */
export function checkAnswer({ findings }: Customer, answer: Answer, allowed?: string): void {
  const isRight = answer.is !== 'refused' || answer.error === allowed;
  findings.expect('answers', isRight, () => `a valid request got ${said(answer)}`);
}
