/**
 * Runs the commands of an SDK client on a session. The client keeps its marshalling, its serializers
 * and the user's middleware.
 */
import { createRequire } from 'node:module';
import { isAsyncFunction } from 'node:util/types';
import type * as Sdk from '@aws-sdk/client-dynamodb';
import { storeError } from 'bisim/internal/guard';
import type { StoreCall } from 'bisim/store';
import type { Json } from '../../api/errors.ts';
import { addOfflineSteps, retryStep, stepsOf, url } from './middleware.ts';
import type { Middleware, Stack } from './middleware.ts';
import type { Session } from './session.ts';

export type Client = Sdk.DynamoDB;

interface HttpRequest {
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | Uint8Array;
}

/** The SDK's default for DynamoDB, which is one more than for other services. */
const defaultAttempts = 4;
const decoder = new TextDecoder();

let sdk: typeof Sdk | undefined;

export function loadSdk(): typeof Sdk {
  try {
    return (sdk ??= createRequire(import.meta.url)('@aws-sdk/client-dynamodb') as typeof Sdk);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'MODULE_NOT_FOUND') throw error;
    throw storeError(
      'bisim/dynamodb needs the package @aws-sdk/client-dynamodb, which is not installed',
      'Run: npm install --save-dev @aws-sdk/client-dynamodb',
    );
  }
}

/** The request handler of the adapter's own clients, by which they are recognized. */
export const noConnection = {
  handle: (): Promise<never> => Promise.reject(new Error('a scratch client has no connection')),
};

const templates = new Map<number, Client>();

/** A constructor costs as much as a request, so clients are copies of the parts that code may change. */
export function createClient(maxAttempts: number = defaultAttempts): Client {
  const template = templates.get(maxAttempts) ?? constructClient(maxAttempts);
  templates.set(maxAttempts, template);
  return Object.assign(Object.create(template) as Client, {
    config: { ...template.config },
    middlewareStack: template.middlewareStack.clone(),
  });
}

function constructClient(maxAttempts: number): Client {
  return new (loadSdk().DynamoDB)({
    region: 'us-east-1',
    endpoint: url.href,
    credentials: { accessKeyId: 'scratch', secretAccessKey: 'scratch' },
    defaultsMode: 'legacy',
    retryMode: 'standard',
    maxAttempts,
    requestHandler: noConnection,
  });
}

/** The SDK's standard retry step, for each number of attempts. */
const retries = new Map<number, Middleware>();

function standardRetry(maxAttempts: number): Middleware {
  if (!retries.has(maxAttempts)) {
    const steps = stepsOf(constructClient(maxAttempts).middlewareStack);
    retries.set(maxAttempts, steps.find(({ name }) => name === retryStep)!.middleware);
  }
  return retries.get(maxAttempts)!;
}

/** The SDK exports no constructor for stacks, but a new command has an empty one. */
const emptyStack = (): Stack =>
  new (loadSdk().ListTablesCommand)({}).middlewareStack as unknown as Stack;

/** The provider is an async function unless the code gave a number. It would then read ~/.aws. */
export const maxAttemptsOf = ({ config }: Client): Promise<number> =>
  isAsyncFunction(config.maxAttempts) ? Promise.resolve(defaultAttempts) : config.maxAttempts();

/** Returns an object on which the SDK's `send` runs one command of `client` on `session`. */
export function redirected(
  client: Client,
  maxAttempts: number,
  session: Session,
  site: StoreCall['site'],
): object {
  let attempts = 0;
  const handle = async (
    { headers, body }: HttpRequest,
    { abortSignal }: { abortSignal?: AbortSignal } = {},
  ): Promise<object> => {
    const operation = headers['x-amz-target']!.split('.')[1]!;
    const input = JSON.parse(typeof body === 'string' ? body : decoder.decode(body)) as Json;
    const hasAttemptsLeft = (attempts += 1) < maxAttempts;
    throwIfAborted(abortSignal);
    const reply = await session.send({ operation, input, hasAttemptsLeft }, site);
    throwIfAborted(abortSignal);
    if (reply === undefined) {
      // A retry drains the step's retry quota, which must not affect later runs.
      retries.delete(maxAttempts);
      throw Object.assign(new Error('socket hang up'), { code: 'ECONNRESET' });
    }
    const bytes = Buffer.from(JSON.stringify(reply.body));
    return { response: { statusCode: reply.status, headers: {}, body: bytes } };
  };
  // A command of the document client adds its steps in two rounds, so they are replaced at the end.
  const steps = stepsOf(client.middlewareStack);
  const middlewareStack = {
    concat(commandSteps: Stack): object {
      steps.push(...stepsOf(commandSteps));
      return middlewareStack;
    },
    resolve(...args: Parameters<Stack['resolve']>): unknown {
      const stack = emptyStack();
      addOfflineSteps(stack, steps, standardRetry(maxAttempts));
      return stack.resolve(...args);
    },
  };
  return { config: { ...client.config, requestHandler: { handle } }, middlewareStack };
}

function throwIfAborted(signal: AbortSignal | undefined): void {
  if (signal?.aborted === true)
    throw Object.assign(new Error('Request aborted'), { name: 'AbortError' });
}
