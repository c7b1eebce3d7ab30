/**
 * Sends HTTP POST requests to other servers over keep-alive connections.
 *
 * Invariant: Every request has a timeout.
 */
import { Agent, request } from 'undici';

const answerBytesMax = 32 << 20;
const connectionsMax = 256;

export interface Post {
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
  readonly timeoutMs: number;
}

export class Posts {
  readonly #agent = new Agent({ maxResponseSize: answerBytesMax, connections: connectionsMax });

  /** Redirects are not followed. */
  async post(
    url: URL,
    { headers, body, timeoutMs }: Post,
  ): Promise<{ readonly status: number; readonly text: string }> {
    const signal = AbortSignal.timeout(timeoutMs);
    const answer = await request(url, {
      method: 'POST',
      headers,
      body,
      signal,
      dispatcher: this.#agent,
    });
    return { status: answer.statusCode, text: await answer.body.text() };
  }

  close(): Promise<void> {
    return this.#agent.destroy();
  }
}
