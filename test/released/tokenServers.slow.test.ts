/**
 * Checks a table's bound on real processes while its token servers change: through a rolling restart and
 * an added node, and through an upgrade from the last release and its rollback.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it, onTestFinished, vi } from 'vitest';
import { createEndpointClient, type Call } from '../../src/services/gameday/endpointCalls.ts';
import { freePorts } from '../../src/services/local/freePorts.ts';
import { boundFailure } from '../simulation/fleet/fleetChecks.ts';
import { ids, threeNodes } from '../triad/services/region/threeNodes.ts';
import { currentBuild, hasLastRelease, lastRelease, programOf } from './programs.ts';

const host = '127.0.0.1';
const tables = Array.from({ length: 8 }, (_, i) => ({ name: `table${i}`, rate: 1 }));
const units = 20;
const polling = { timeout: 120_000, interval: 100 };
const timeout = 600_000;

/** Starts processes one by one, because each may have its own config and version. */
async function createRegion() {
  const folder = mkdtempSync(join(tmpdir(), 'triad-token-servers-'));
  const ports = await freePorts(13, host);
  const nextAddress = () => ({ host, port: ports.pop()! });
  const base = threeNodes({ leaseMs: 1_000, driftMs: 50, inMemory: false });
  const nodes = [...ids, 'n4'].map((id) => ({
    id,
    zone: id,
    role: 'storage',
    address: nextAddress(),
    http: nextAddress(),
  }));
  const control = nextAddress();
  const config = join(folder, 'region.json');
  const running = new Map<string, { kill(signal?: NodeJS.Signals): unknown } & Promise<unknown>>();
  onTestFinished(async () => {
    for (const child of running.values()) child.kill('SIGKILL');
    await Promise.all(running.values());
    rmSync(folder, { recursive: true });
  });
  const run = async (name: string, version: string, command: string, ...flags: string[]) => {
    running.get(name)?.kill();
    await running.get(name);
    const args = [programOf(version), command, '--config', config, ...flags];
    const env = { TRIAD_LOG: 'silent' };
    running.set(name, execa(process.execPath, args, { env, reject: false }));
  };
  const untilOk = (port: number, page: string) =>
    vi.waitFor(
      async () => expect((await fetch(`http://${host}:${port}/${page}`)).ok).toBe(true),
      polling,
    );
  return {
    listNodes: (count: number) =>
      writeFileSync(config, JSON.stringify({ ...base, control, nodes: nodes.slice(0, count) })),
    runControl: (version: string) => run('control', version, 'control'),
    async runNode(id: string, version: string, ...flags: string[]) {
      await run(id, version, 'node', '--node', id, ...flags);
      await untilOk(nodes.find((node) => node.id === id)!.http.port, 'ready');
    },
    async runEndpoint(version: string) {
      const address = nextAddress();
      const port = String(address.port);
      await run(port, version, 'endpoint', '--port', port, '--no-auth');
      await untilOk(address.port, 'health');
      const { call, close } = createEndpointClient(address);
      onTestFinished(close);
      return call;
    },
  };
}

async function startRegion(version: string) {
  const region = await createRegion();
  region.listNodes(ids.length);
  await region.runControl(version);
  await Promise.all(ids.map((id) => region.runNode(id, version, '--fresh')));
  return region;
}

async function createTable(call: Call, { name: TableName, rate }: (typeof tables)[number]) {
  await vi.waitFor(async () => {
    await call('CreateTable', {
      TableName,
      KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
      AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'S' }],
      ProvisionedThroughput: { ReadCapacityUnits: rate, WriteCapacityUnits: rate },
    });
    expect((await call('DescribeTable', { TableName })).body.Table?.TableStatus).toBe('ACTIVE');
  }, polling);
}

/** Records the writes that may have taken effect. */
function createLoad() {
  const served: { name: string; units: number; fromUs: number; untilUs: number }[] = [];
  const write = async (call: Call, TableName: string) => {
    const fromUs = performance.now() * 1_000;
    const Item = { k: { S: `${fromUs}` }, v: { S: 'x'.repeat(units * 1_024 - 100) } };
    const { outcome, error } = await call('PutItem', { TableName, Item });
    if (outcome === 'refused') expect(error).toBe('ProvisionedThroughputExceededException');
    else served.push({ name: TableName, units, fromUs, untilUs: performance.now() * 1_000 });
    expect(error).not.toBe('no answer');
    return outcome !== 'refused';
  };
  const exhaust = async (call: Call, name: string) => {
    let isServed = true;
    while (isServed) isServed = await write(call, name);
  };
  return {
    writeOnce: (call: Call) => Promise.all(tables.map(({ name }) => write(call, name))),
    exhaust: (...calls: Call[]) =>
      Promise.all(calls.flatMap((call) => tables.map(({ name }) => exhaust(call, name)))),
    failures: (endpoints: number, serverChanges: number) =>
      tables.flatMap((table) => {
        const own = served.filter(({ name }) => name === table.name);
        return boundFailure(table, own, { endpoints, serverChanges, bursts: 1, servers: 1 }) ?? [];
      }),
  };
}

it('keeps the bound through a rolling restart and an added node', { timeout }, async () => {
  const region = await startRegion(currentBuild);
  const [first, stale] = await Promise.all([1, 2].map(() => region.runEndpoint(currentBuild)));
  await Promise.all(tables.map((table) => createTable(first!, table)));
  const load = createLoad();
  await load.writeOnce(stale!);
  await load.exhaust(first!);

  region.listNodes(ids.length + 1);
  for (const id of ids) await region.runNode(id, currentBuild);
  await load.exhaust(stale!);
  await region.runControl(currentBuild);
  await region.runNode('n4', currentBuild);
  const newcomer = await region.runEndpoint(currentBuild);
  await load.exhaust(newcomer);
  await load.exhaust(first!, stale!, newcomer);
  expect(load.failures(3, ids.length + 1)).toEqual([]);
});

it.runIf(hasLastRelease)(
  `keeps the bound while nodes are upgraded from ${lastRelease} and rolled back, with endpoints of both versions`,
  { timeout, tags: 'full' },
  async () => {
    const region = await startRegion(lastRelease);
    const calls = [await region.runEndpoint(lastRelease), await region.runEndpoint(currentBuild)];
    await Promise.all(tables.map((table) => createTable(calls[0]!, table)));
    const load = createLoad();
    await load.exhaust(...calls);
    for (const version of [currentBuild, lastRelease]) {
      for (const id of ids) {
        await region.runNode(id, version);
        await load.exhaust(...calls);
      }
    }
    expect(load.failures(calls.length, 2 * ids.length)).toEqual([]);
  },
);
