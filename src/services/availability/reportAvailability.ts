/**
 * Client-side availability reporting for the AWS SDK for JavaScript. It never changes, delays or
 * fails a call, and does not keep the process alive.
 *
 * @module bisim/availability
 */
import { realClock } from '../../platform/clock.ts';
import { clientReportMs, reportTarget } from './report.ts';
import type { Report } from './report.ts';
import { Reporter } from './reporter.ts';
import type { ReporterOptions } from './reporter.ts';
import { hasFailedPart, subjectOf } from './subject.ts';

/** A `DynamoDBClient`, a `DynamoDB` or a document client. */
export interface AwsClient {
  readonly config: object;
  readonly middlewareStack: object;
}

/** The handle that {@link reportAvailability} returns. */
export interface Reporting {
  /** Stops counting and sends any unreported counts, waiting up to five seconds. Never rejects. */
  close(): Promise<void>;
}

interface Destination {
  readonly protocol: string;
  readonly hostname: string;
  readonly port?: number | undefined;
  readonly path: string;
  readonly headers: Readonly<Record<string, string | undefined>>;
}

type Handler = (call: {
  readonly input: unknown;
  readonly request: Destination;
}) => Promise<unknown>;
type Middleware = (next: Handler, context: { readonly commandName?: string }) => Handler;

/**
 * The parts of an SDK client that this module uses, declared here to avoid a dependency on the SDK.
 */
interface ClientInternals {
  readonly middlewareStack: {
    add(middleware: Middleware, options: { step: string; priority: 'high'; name: string }): void;
    remove(name: string): boolean;
  };
  readonly config: {
    signer(): Promise<{ sign(request: object): Promise<object> }>;
    readonly requestHandler: {
      handle(
        request: object,
        options: { readonly abortSignal: AbortSignal },
      ): Promise<{ response: { statusCode: number; body?: { resume?(): void } } }>;
    };
  };
}

const sendTimeoutMs = 5_000;
const countMiddlewareName = 'triadAvailability';
const attemptMiddlewareName = 'triadAvailabilityAttempts';

const clock: ReporterOptions['clock'] = {
  nowMs: () => realClock.nowMs(),
  after(delayMs, run) {
    const timer = setTimeout(run, delayMs).unref();
    return { cancel: () => clearTimeout(timer) };
  },
};

/**
 * Whether an error that occurred after the request was sent counts as a failure of the service.
 * Undefined if the caller aborted the request, in which case it is not counted at all.
 */
function isFailure(
  error: Error & { $metadata?: { httpStatusCode?: number } },
): boolean | undefined {
  if (error.name === 'AbortError')
    return (error.cause as Error | undefined)?.name === 'TimeoutError' || undefined;
  const status = error.$metadata?.httpStatusCode ?? 0;
  return status < 400 || status >= 500;
}

/**
 * Signs and sends a report like the client's own requests, to the destination of the latest one.
 */
async function send(
  { config }: ClientInternals,
  destination: Destination,
  report: Report,
): Promise<void> {
  const { protocol, hostname, port, path } = destination;
  const body = JSON.stringify(report);
  const headers = {
    host: destination.headers['host'] ?? hostname,
    'content-type': 'application/x-amz-json-1.0',
    'content-length': String(Buffer.byteLength(body)),
    'x-amz-target': reportTarget,
  };
  const request = { method: 'POST', protocol, hostname, port, path, query: {}, headers, body };
  const signed = await (await config.signer()).sign(request);
  const abortSignal = AbortSignal.timeout(sendTimeoutMs);
  const { response } = await config.requestHandler.handle(signed, { abortSignal });
  response.body?.resume?.();
  // Only a 5xx status causes a retry: a rejected report would be rejected again.
  if (response.statusCode >= 500) throw new Error(`status ${response.statusCode}`);
}

/**
 * Adds middleware that counts a client's item reads and writes per table, and reports the totals to
 * its endpoint every ten seconds. A call counts as failed if, after the SDK's own retries, it ends
 * with a 5xx status, no response or an unreadable response.
 *
 * @throws If reporting is already enabled on this client.
 */
export function reportAvailability(client: AwsClient): Reporting {
  const internals = client as ClientInternals;
  const attemptErrors = new WeakSet<Error>();
  let destination: Destination | undefined;
  const reporter = new Reporter({
    clock,
    everyMs: clientReportMs,
    send: async (report) => destination && send(internals, destination, report),
  });
  const observeAttempt: Middleware = (next) => (call) => {
    const { protocol, hostname, port, path, headers } = call.request;
    destination = { protocol, hostname, port, path, headers };
    return next(call).catch((error: unknown) => {
      if (error instanceof Error) attemptErrors.add(error);
      throw error;
    });
  };
  const countCall: Middleware = (next, context) => async (call) => {
    const subject = subjectOf(context.commandName?.replace(/Command$/, '') ?? '', call.input);
    if (subject === undefined) return next(call);
    try {
      const output = await next(call);
      reporter.count(subject, hasFailedPart((output as { readonly output?: unknown }).output));
      return output;
    } catch (error) {
      const hasFailed =
        error instanceof Error && attemptErrors.has(error) ? isFailure(error) : undefined;
      if (hasFailed !== undefined) reporter.count(subject, hasFailed);
      throw error;
    }
  };
  internals.middlewareStack.add(countCall, {
    step: 'initialize',
    priority: 'high',
    name: countMiddlewareName,
  });
  internals.middlewareStack.add(observeAttempt, {
    step: 'deserialize',
    priority: 'high',
    name: attemptMiddlewareName,
  });
  return {
    close() {
      for (const name of [countMiddlewareName, attemptMiddlewareName])
        internals.middlewareStack.remove(name);
      return reporter.close();
    },
  };
}
