/**
 * Sends HTTP POST requests to other servers over keep-alive connections.
 *
 * Invariant: Every request has a timeout.
 */
import { Agent, request } from 'undici';

const responseBytesMax = 32 << 20;
const connectionsMax = 256;

export interface PostRequest {
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
  readonly timeoutMs: number;
}

export class PostClient {
  readonly #agent = new Agent({ maxResponseSize: responseBytesMax, connections: connectionsMax });

  /** Redirects are not followed. */
  async post(
    url: URL,
    { headers, body, timeoutMs }: PostRequest,
  ): Promise<{ readonly status: number; readonly text: string }> {
    const signal = AbortSignal.timeout(timeoutMs);
    const response = await request(url, {
      method: 'POST',
      headers,
      body,
      signal,
      dispatcher: this.#agent,
    });
    return { status: response.statusCode, text: await response.body.text() };
  }

  close(): Promise<void> {
    return this.#agent.destroy();
  }
}
