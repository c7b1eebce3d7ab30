/** The same puts and linearizable reads for triad's native client, its DynamoDB endpoint and etcd. */
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type * as ClientModule from '../../src/services/requests/client.ts';
import { ByteWriter } from '../../src/platform/bytes.ts';
import { ConnectionPool } from '../endpoint/connections.ts';
import { signRequest } from '../endpoint/signed.ts';
import type { Triad } from '../endpoint/targets.ts';
import type { Etcd } from './etcd.ts';
import { GrpcConnection } from './grpc.ts';

export interface Session {
  /** Performs one operation on the key with this index. Rejects if it fails or reads a wrong value. */
  run(key: number, caller: number): Promise<unknown>;
  close(): void;
}

export interface Workload {
  readonly system: string;
  readonly op: 'put' | 'PutItem' | 'get';
  readonly pids: ReadonlyMap<string, number>;
  /** Called before each run, because idle connections are closed and leaders can change. */
  open(): Session | Promise<Session>;
}

export interface WorkloadOptions {
  /** One for each key. */
  readonly values: readonly string[];
  readonly inFlight: number;
  /** How many native or gRPC clients share the requests. HTTP/1.1 needs a connection per request. */
  readonly clients: number;
}

/** Pseudorandom, because LevelDB would compress repetitive values and etcd would not. */
export function makeValues(count: number, bytes: number): string[] {
  return Array.from({ length: count }, (_, key) =>
    createHash('shake128', { outputLength: Math.ceil(0.75 * bytes) })
      .update(`${key}`)
      .digest('base64')
      .slice(0, bytes),
  );
}

function sessionOf<C extends { close(): void }>(
  count: number,
  connect: () => C,
  run: (client: C, key: number) => Promise<unknown>,
): Session {
  const clients = Array.from({ length: count }, connect);
  return {
    run: (key, caller) => run(clients[caller % count]!, key),
    close: () => clients.forEach((client) => client.close()),
  };
}

export async function nativeWorkloads(
  system: string,
  { build, config, pids }: Triad,
  { values, clients }: WorkloadOptions,
): Promise<Workload[]> {
  type Client = ClientModule.Client;
  const module = (await import(join(build, 'services/requests/client.js'))) as typeof ClientModule;
  const connect = (): Client => module.connect(config.nodes, config.groups.length);
  const put = (client: Client, key: number): Promise<void> => client.put(`k${key}`, values[key]!);
  const get = async (client: Client, key: number): Promise<void> => {
    if ((await client.get(`k${key}`)) !== values[key]) throw new Error(`wrong value for k${key}`);
  };
  return [
    { system, op: 'put', pids, open: () => sessionOf(clients, connect, put) },
    { system, op: 'get', pids, open: () => sessionOf(clients, connect, get) },
  ];
}

export function etcdWorkloads(etcd: Etcd, { values, clients }: WorkloadOptions): Workload[] {
  // Protobuf tags of the length-delimited fields 1 and 2. A Range is linearizable by default.
  const [keyTag, valueTag] = [0x0a, 0x12];
  const withKey = (key: number): ByteWriter => new ByteWriter().byte(keyTag).text(`k${key}`);
  const puts = values.map((value, key) => withKey(key).byte(valueTag).text(value).take());
  const ranges = values.map((_, key) => withKey(key).take());
  const put = (client: GrpcConnection, key: number): Promise<unknown> =>
    client.call('/etcdserverpb.KV/Put', puts[key]!);
  const get = async (client: GrpcConnection, key: number): Promise<void> => {
    const response = await client.call('/etcdserverpb.KV/Range', ranges[key]!);
    if (!response.includes(values[key]!, 0, 'latin1')) throw new Error(`wrong value for k${key}`);
  };
  const open = async (run: typeof put): Promise<Session> => {
    const leader = await etcd.leader();
    return sessionOf(clients, () => new GrpcConnection(leader), run);
  };
  return [
    { system: 'etcd', op: 'put', pids: etcd.pids, open: () => open(put) },
    { system: 'etcd', op: 'get', pids: etcd.pids, open: () => open(get) },
  ];
}

async function send(connections: ConnectionPool, request: Buffer): Promise<Buffer> {
  const { status, body } = await connections.request(request);
  if (status !== 200) throw new Error(body.toString());
  return body;
}

export async function putItemWorkload(
  system: string,
  { endpoint, pids }: Triad,
  { values, inFlight }: WorkloadOptions,
): Promise<Workload> {
  const TableName = 'bench';
  const table = {
    TableName,
    BillingMode: 'PAY_PER_REQUEST',
    AttributeDefinitions: [{ AttributeName: 'key', AttributeType: 'S' }],
    KeySchema: [{ AttributeName: 'key', KeyType: 'HASH' }],
  };
  const setup = new ConnectionPool(endpoint, 1);
  await send(setup, signRequest(endpoint, 'CreateTable', table));
  const describe = signRequest(endpoint, 'DescribeTable', { TableName });
  while (!(await send(setup, describe)).includes('"ACTIVE"')) await sleep(20);
  setup.close();

  const resignAfterMs = 150_000;
  let signedMs = -Infinity;
  let requests: Buffer[] = [];
  const open = (): Session => {
    if (performance.now() - signedMs > resignAfterMs) {
      signedMs = performance.now();
      requests = values.map((S, key) =>
        signRequest(endpoint, 'PutItem', {
          TableName,
          Item: { key: { S: `k${key}` }, value: { S } },
        }),
      );
    }
    const connections = new ConnectionPool(endpoint, inFlight);
    return { run: (key) => send(connections, requests[key]!), close: () => connections.close() };
  };
  return { system, op: 'PutItem', pids, open };
}
