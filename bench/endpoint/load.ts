/**
 * The load generator of bench/endpoint.ts, which runs in its own process. It signs requests before
 * the measurement starts: one per key or, if requests must not repeat, 1.5 times as many as the
 * fastest run so far could send.
 */
import { closedLoad, openLoad, randomOf } from '../store/loads.ts';
import type { Loaded } from '../store/loads.ts';
import { Connections } from './connections.ts';
import { keys, operations, table } from './operations.ts';
import type { Operation, OperationName } from './operations.ts';
import { signed } from './signed.ts';
import type { Endpoint } from './signed.ts';

export interface Load {
  readonly to: Endpoint;
  readonly connections: number;
  readonly op: OperationName;
  readonly seconds: number;
  /** The arrival rate of an open-loop load. Without it, the load is closed-loop. */
  readonly perSecond?: number;
}

export type Asked = { readonly fill: Endpoint } | { readonly load: Load };

const random = randomOf(1);

async function fill(to: Endpoint): Promise<'filled'> {
  const connections = new Connections(to, 16);
  const ask = async (operation: string, request: object): Promise<string> => {
    const { status, body } = await connections.ask(signed(to, operation, request));
    if (status !== 200) throw new Error(`${operation}: ${body.toString()}`);
    return body.toString();
  };
  await ask('CreateTable', table);
  const { TableName } = table;
  while (!(await ask('DescribeTable', { TableName })).includes('"ACTIVE"')) {
    await new Promise((done) => setTimeout(done, 20));
  }
  const { name, request } = operations.put;
  await Promise.all(Array.from({ length: keys }, (_, key) => ask(name, request(key))));
  connections.close();
  return 'filled';
}

let mostPerSecond = 0;
let made = 0;

/** Signs requests in advance, and returns a function that yields the next one. */
function signedAhead(to: Endpoint, op: OperationName, seconds: number): () => Buffer {
  const { name, request, isUnique }: Operation = operations[op];
  const make = (): Buffer => signed(to, name, request((made += 1) % keys));
  if (isUnique !== true) {
    const requests = Array.from({ length: keys }, make);
    return () => requests[Math.floor(random() * keys)]!;
  }
  const requests = Array.from({ length: 1.5 * mostPerSecond * seconds }, make);
  return () => requests.pop() ?? make();
}

async function load({ to, op, seconds, perSecond, ...o }: Load): Promise<Loaded> {
  const { leastBytes, isUnique }: Operation = operations[op];
  const next = signedAhead(to, op, seconds);
  const connections = new Connections(to, o.connections);
  const run = async (): Promise<void> => {
    const { status, body } = await connections.ask(next());
    if (status !== 200 || body.length < leastBytes) throw new Error(`${op}: ${body.toString()}`);
  };
  const loaded =
    perSecond === undefined
      ? await closedLoad(o.connections, seconds, run)
      : await openLoad({ connections: o.connections, seconds, perSecond, random, run });
  connections.close();
  if (isUnique === true) mostPerSecond = Math.max(mostPerSecond, loaded.done / loaded.seconds);
  return loaded;
}

process.on('message', (asked: Asked) => {
  void ('fill' in asked ? fill(asked.fill) : load(asked.load)).then((answer) =>
    process.send?.(answer),
  );
});
