/**
 * Tests of the client against real nodes, mostly of its errors. They must say what the client found
 * at each address and how to fix the problem.
 */
import { createServer } from 'node:net';
import type { Server } from 'node:net';
import { createServer as createHttpServer } from 'node:http';
import { once } from 'node:events';
import pino from 'pino';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  connect,
  GroupGone,
  OutcomeUnknown,
  Unavailable,
  WrongRegion,
} from '../../../../src/services/requests/client.ts';
import type { NodeAddress } from '../../../../src/services/requests/client.ts';
import { freePorts } from '../../../../src/services/local/freePorts.ts';
import { startNode } from '../../../../src/services/node/nodeProcess.ts';
import type { NodeProcess } from '../../../../src/services/node/nodeProcess.ts';
import { regionSchema } from '../../../../src/services/region/regionConfig.ts';
import type { RegionConfig } from '../../../../src/services/region/regionConfig.ts';
import { configuredGroupsMax } from '../../../../src/storage/placement.ts';
import { realClock } from '../../../../src/platform/clock.ts';

const host = '127.0.0.1';
const role = 'storage';
const longTimeoutMs = 60_000;
let processes: readonly NodeProcess[];
let nodes: readonly NodeAddress[];
let otherRegionNode: NodeAddress;
/** A port on which nothing listens. */
let deadPort: number;

beforeAll(async () => {
  const ports = await freePorts(15, host);
  const nextAddress = (): NodeAddress['address'] => ({ host, port: ports.pop()! });
  deadPort = nextAddress().port;
  const regionOf = (name: string, ids: readonly string[]): RegionConfig =>
    regionSchema.parse({
      region: name,
      control: nextAddress(),
      inMemory: true,
      leaseMs: 500,
      driftMs: 10,
      nodes: ids.map((id) => ({ id, zone: id, address: nextAddress(), http: nextAddress() })),
      groups: [{ number: 1, members: ids.map((node) => ({ replica: `${node}-1`, node, role })) }],
    });
  const shop = regionOf('shop', ['n1', 'n2', 'n3']);
  const market = regionOf('market', ['n9', 'n8', 'n7']);
  nodes = shop.nodes;
  otherRegionNode = market.nodes[0]!;
  const logger = pino({ level: 'silent' });
  processes = await Promise.all(
    [shop, market].flatMap((region) =>
      region.nodes.map(({ id: node }) =>
        startNode({ region, node, folder: '.', logger, fresh: true }),
      ),
    ),
  );
});
afterAll(() => Promise.all(processes.map((each) => each.close())));

const nodeAt = (port: number, id = 'n1'): NodeAddress => ({ id, address: { host, port } });

/** Starts a server that is not a triad node, and returns its port. */
async function listen(server: Server): Promise<number> {
  server.listen(0, host);
  await once(server, 'listening');
  const boundAddress = server.address();
  return typeof boundAddress === 'object' ? (boundAddress?.port ?? 0) : 0;
}

async function errorOf(work: Promise<unknown>): Promise<Error> {
  return work.then(
    () => new Error('it did not fail'),
    (error: Error) => error,
  );
}

describe('a client', () => {
  it('queries the nodes that it was not configured with before it reports a group as gone', async () => {
    const client = connect([nodes[0]!], 1, { region: 'shop', timeoutMs: longTimeoutMs });
    const response = client.ask(configuredGroupsMax + 1, 'k', { kind: 'item', isEventual: false });
    await expect(response).rejects.toThrow(GroupGone);
    expect(client.nodes).toEqual(['n1', 'n2', 'n3']);
    client.close();
  });

  it('configured with the wrong group count gets an error, and neither reads nor writes', async () => {
    const matching = connect(nodes, 1, { region: 'shop' });
    const misconfigured = connect(nodes, 7, { region: 'shop', timeoutMs: longTimeoutMs });
    const keys = Array.from({ length: 40 }, (_, i) => `counted ${i}`);
    await Promise.all(keys.map((key) => matching.put(key, 'right')));
    const misrouted = keys.filter((key) => misconfigured.groupOf(key) !== 1);
    for (const key of misrouted) {
      const operations = [
        misconfigured.put(key, 'w'),
        misconfigured.get(key),
        misconfigured.eventualGet(key),
      ];
      for (const error of await Promise.all(operations.map(errorOf))) {
        expect(error).toBeInstanceOf(WrongRegion);
        expect(error.message).toMatch(
          /groups is 1 at n\d .* is configured for 7: pass 1 to connect/,
        );
      }
    }
    expect(await Promise.all(keys.map((key) => matching.get(key)))).toEqual(
      keys.map(() => 'right'),
    );
    matching.close();
    misconfigured.close();
  });

  it('works in its own region, and fails at once if the nodes belong to another region', async () => {
    const matching = connect(nodes, 1, { region: 'shop' });
    await matching.put('k', 'v');
    // Refused connections at other addresses must not hide the nodes' responses.
    const partlyDown = [nodeAt(deadPort, 'n0'), ...nodes, nodeAt(deadPort, 'n2')];
    for (const [addresses, region] of [
      [nodes, undefined],
      [nodes, 'market'],
      [partlyDown, 'market'],
    ] as const) {
      const misconfigured = connect(addresses, 1, {
        ...(region !== undefined && { region }),
        timeoutMs: longTimeoutMs,
      });
      const operations = [
        misconfigured.put('k', 'w'),
        misconfigured.get('k'),
        misconfigured.eventualGet('k'),
      ];
      // The error is the same whichever operation fails first.
      for (const error of await Promise.all(operations.map(errorOf))) {
        expect(error).toBeInstanceOf(WrongRegion);
        expect(error.message).toContain("belong to region 'shop'");
        expect(error.message).toContain(`configured for '${region ?? 'local'}'`);
        expect(error.message).toContain("pass { region: 'shop' } to connect");
      }
      misconfigured.close();
    }
    expect(await matching.get('k')).toBe('v');
    matching.close();
  });

  it('keeps working if one of its addresses now belongs to another region', async () => {
    const client = connect([otherRegionNode, ...nodes], 1, { region: 'shop' });
    await client.put('k', 'v');
    expect(await client.get('k')).toBe('v');
    client.close();
  });

  it('returns binary values unchanged, and never as text', async () => {
    const client = connect(nodes, 1, { region: 'shop', timeoutMs: longTimeoutMs });
    const allByteValues = Uint8Array.from({ length: 1_000 }, (_, i) => i % 256);
    for (const bytes of [allByteValues, allByteValues.subarray(3, 700), new Uint8Array()]) {
      await client.put('bytes', bytes);
      expect(await client.getBytes('bytes')).toEqual(Uint8Array.from(bytes));
      await expect(client.get('bytes')).rejects.toThrow(
        'bytes holds binary data: read it with getBytes',
      );
      expect(await client.putIf('bytes', 'a text ✓', Buffer.from(bytes))).toBe(true);
      expect(await client.getBytes('bytes')).toEqual(new Uint8Array(Buffer.from('a text ✓')));
    }
    for (const text of ['\ufdd0', '\ufdd0bAAAA', '\ufdd0t']) {
      await client.put('bytes', text);
      expect(await client.get('bytes')).toBe(text);
      expect(await client.getBytes('bytes')).toEqual(new TextEncoder().encode(text));
    }
    await client.delete('bytes');
    expect(await client.getBytes('bytes')).toBeNull();
    await expect(client.put('bytes', new Uint8Array(1 << 20))).rejects.toThrow(RangeError);
    client.close();
  });

  it('honours the timeout and the abort signal of an operation', async () => {
    // An operation that waited for the client's own timeout would never let this test end.
    const client = connect([nodeAt(deadPort)], 1, { timeoutMs: 3_600_000 });
    expect(await errorOf(client.get('k', { timeoutMs: 200 }))).toMatchObject({
      name: 'Unavailable',
      message: expect.stringContaining('in 200 ms'),
    });
    const abort = new AbortController();
    const aborted = errorOf(client.put('k', 'v', { signal: abort.signal }));
    abort.abort(new Error('enough'));
    expect((await aborted).message).toBe('enough');
    expect((await errorOf(client.get('k', { signal: abort.signal }))).message).toBe('enough');
    client.close();
  });

  it('fails over to the new leader when the old one stops', async () => {
    const client = connect(nodes, 1, { region: 'shop', timeoutMs: longTimeoutMs });
    await client.put('k', 'v');
    const leader = processes.find(({ node }) => node.replicas.get(1)?.serving === true);
    const ids = nodes.map(({ id }) => id);
    expect(ids).toContain(leader!.node.entry.id);
    await leader!.close();
    await client.put('k', 'w');
    expect(await client.get('k')).toBe('w');
    client.close();
  });

  it(
    'lists every address that refuses connections, within its timeout',
    { tags: 'full' },
    async () => {
      const client = connect([nodeAt(deadPort), nodeAt(deadPort, 'n2')], 1, { timeoutMs: 1_000 });
      const error = await errorOf(client.put('k', 'v'));
      expect(error).toBeInstanceOf(Unavailable);
      for (const id of ['n1', 'n2']) {
        expect(error.message).toContain(`${id} at ${host}:${deadPort}: connect ECONNREFUSED`);
      }
      expect(error.message).toContain('in 1000 ms');
      expect(error.message).toContain('check that the region is up');
      client.close();
    },
  );

  // The operating system alone would wait two minutes for a connection whose packets are dropped.
  it(
    'reports a server that is not a node, and times out if that server is silent',
    { tags: 'full' },
    async () => {
      const silentServer = createServer();
      const http = createHttpServer();
      const ports = [await listen(silentServer), await listen(http)];
      for (const port of ports) {
        const client = connect([nodeAt(port)], 1, { timeoutMs: 1_000 });
        const startedMs = realClock.nowMs();
        const errors = [await errorOf(client.get('k')), await errorOf(client.put('k', 'v'))];
        expect(realClock.nowMs() - startedMs).toBeLessThan(longTimeoutMs);
        // The outcome of the write is unknown, because the client cannot tell what received it.
        expect(errors.map(({ name }) => name)).toEqual([Unavailable.name, OutcomeUnknown.name]);
        for (const { message } of errors) expect(message).toContain(`n1 at ${host}:${port}: `);
        for (const { message } of errors) expect(message).toContain('not `http`');
        client.close();
      }
      silentServer.close();
      http.close();
      http.closeAllConnections();
    },
  );

  it('throws if it is given no storage nodes or an invalid group count', () => {
    expect(() => connect([], 1)).toThrow('no storage node');
    expect(() => connect([{ ...nodeAt(1), role: 'log' }], 1)).toThrow('no storage node');
    for (const groups of [0, NaN, 1.5]) expect(() => connect(nodes, groups)).toThrow('groups');
  });

  it('fails pending operations when it is closed', async () => {
    const client = connect([nodeAt(deadPort)], 1, { timeoutMs: longTimeoutMs });
    const pendingRead = errorOf(client.get('k'));
    client.close();
    expect((await pendingRead).message).toContain('before the client was closed');
  });
});
