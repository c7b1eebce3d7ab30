/**
 * The load generator of bench/endpoint.ts, which runs in its own process. It signs requests before
 * the measurement starts: one per key or, if requests must not repeat, 1.5 times as many as the
 * fastest run so far could send.
 */
import { closedLoad, openLoad, seededRandom } from '../store/loads.ts';
import type { LoadResult } from '../store/loads.ts';
import { ConnectionPool } from './connections.ts';
import { keyCount, operations, table } from './operations.ts';
import type { Operation, OperationName } from './operations.ts';
import { signRequest } from './signed.ts';
import type { Endpoint } from './signed.ts';

export interface LoadOptions {
  readonly to: Endpoint;
  readonly connections: number;
  readonly op: OperationName;
  readonly seconds: number;
  /** The arrival rate of an open-loop load. Without it, the load is closed-loop. */
  readonly perSecond?: number;
}

export type LoadCommand = { readonly fill: Endpoint } | { readonly load: LoadOptions };

const random = seededRandom(1);

async function fill(endpoint: Endpoint): Promise<'filled'> {
  const connections = new ConnectionPool(endpoint, 16);
  const call = async (operation: string, request: object): Promise<string> => {
    const { status, body } = await connections.request(signRequest(endpoint, operation, request));
    if (status !== 200) throw new Error(`${operation}: ${body.toString()}`);
    return body.toString();
  };
  await call('CreateTable', table);
  const { TableName } = table;
  while (!(await call('DescribeTable', { TableName })).includes('"ACTIVE"')) {
    await new Promise((done) => setTimeout(done, 20));
  }
  const { name, request } = operations.put;
  await Promise.all(Array.from({ length: keyCount }, (_, key) => call(name, request(key))));
  connections.close();
  return 'filled';
}

let peakPerSecond = 0;
let requestCount = 0;

/** Signs requests in advance, and returns a function that yields the next one. */
function presignRequests(endpoint: Endpoint, op: OperationName, seconds: number): () => Buffer {
  const { name, request, isUnique }: Operation = operations[op];
  const signNext = (): Buffer =>
    signRequest(endpoint, name, request((requestCount += 1) % keyCount));
  if (isUnique !== true) {
    const requests = Array.from({ length: keyCount }, signNext);
    return () => requests[Math.floor(random() * keyCount)]!;
  }
  const requests = Array.from({ length: 1.5 * peakPerSecond * seconds }, signNext);
  return () => requests.pop() ?? signNext();
}

async function runLoad({
  to: endpoint,
  op,
  seconds,
  perSecond,
  ...options
}: LoadOptions): Promise<LoadResult> {
  const { minResponseBytes: leastBytes, isUnique }: Operation = operations[op];
  const next = presignRequests(endpoint, op, seconds);
  const connections = new ConnectionPool(endpoint, options.connections);
  const run = async (): Promise<void> => {
    const { status, body } = await connections.request(next());
    if (status !== 200 || body.length < leastBytes) throw new Error(`${op}: ${body.toString()}`);
  };
  const result =
    perSecond === undefined
      ? await closedLoad(options.connections, seconds, run)
      : await openLoad({ connections: options.connections, seconds, perSecond, random, run });
  connections.close();
  if (isUnique === true) peakPerSecond = Math.max(peakPerSecond, result.done / result.seconds);
  return result;
}

process.on('message', (command: LoadCommand) => {
  void ('fill' in command ? fill(command.fill) : runLoad(command.load)).then((reply) =>
    process.send?.(reply),
  );
});
