/**
 * Measures the upper bound that the machine and Node set for bench/store.ts. It runs the same loads
 * on three processes that only forward values and append them to their logs.
 *
 * Usage: npm run bench -- relay [--seconds N] [--rate N]
 *
 * --rate sets the requests per second of the latency run. The default is half the maximum.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Queue } from '../src/platform/queue.ts';
import { readUnits, valueBytes } from './relay/units.ts';
import type { Ports } from './relay/units.ts';
import { closedLoad, openLoad, seededRandom } from './store/loads.ts';
import type { LoadResult, RunOperation } from './store/loads.ts';

const { values } = parseArgs({
  options: { seconds: { type: 'string', default: '5' }, rate: { type: 'string' } },
});
const seconds = Number(values.seconds);
const connections = 64;
const warmSeconds = 3;
const random = seededRandom(1);

/** The nodes exit when this process does. */
async function startNodes(folder: string): Promise<readonly Ports[]> {
  const path = join(import.meta.dirname, 'relay/node.ts');
  const nodes = ['n1', 'n2', 'n3'].map((name) =>
    fork(path, [join(folder, name)], { execArgv: ['--import', 'jiti/register'] }),
  );
  for (const node of nodes) node.once('exit', () => process.exit(1));
  const nextMessages = () =>
    Promise.all(nodes.map(async (node) => (await once(node, 'message'))[0] as unknown));
  const ports = (await nextMessages()) as Ports[];
  nodes.forEach((node, i) => node.send(ports.toSpliced(i, 1)));
  await nextMessages();
  return ports;
}

function createClient(port: number, op: 'put' | 'get'): () => Promise<void> {
  const socket = connect({ host: '127.0.0.1', port, noDelay: true });
  const request = Buffer.alloc(op === 'put' ? valueBytes : 1);
  const waiting = new Queue<() => void>();
  readUnits(socket, op === 'put' ? 1 : valueBytes, (count) => {
    for (let i = 0; i < count; i += 1) waiting.shift()!();
  });
  return () => {
    socket.write(request);
    return new Promise((resolve) => waiting.add(resolve));
  };
}

function printResult(name: string, { done, seconds: elapsed, p50Ms, p99Ms }: LoadResult): void {
  const times = `p50 ${p50Ms.toFixed(2)} ms, p99 ${p99Ms.toFixed(2)} ms`;
  console.log(`${name}: ${Math.round(done / elapsed)}/s; ${times}`);
}

async function measure(nodes: readonly Ports[], op: 'put' | 'get'): Promise<void> {
  const clients = Array.from({ length: connections }, () =>
    nodes.map((ports) => createClient(ports[op], op)),
  );
  const run: RunOperation = (client) => clients[client]![Math.floor(random() * nodes.length)]!();
  await closedLoad(connections, warmSeconds, run);
  const saturated = await closedLoad(connections, seconds, run);
  printResult(op, saturated);
  const perSecond = Number(values.rate ?? saturated.done / saturated.seconds / 2);
  const paced = await openLoad({ connections, seconds, perSecond, random, run });
  printResult(`${op} at ${Math.round(perSecond)}/s`, paced);
}

const folder = mkdtempSync(join(tmpdir(), 'triad-relay-'));
process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(130));
const nodes = await startNodes(folder);
await measure(nodes, 'put');
await measure(nodes, 'get');
process.exit();
