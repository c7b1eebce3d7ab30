/** Tests token servers that report to each other. A token is a thousandth of a capacity unit. */
import { beforeEach, expect, it } from 'vitest';
import { digestOf } from '../../../../src/services/admission/hashRing.ts';
import { decodeFleetMessage } from '../../../../src/services/admission/tokenCodec.ts';
import { TokenServer } from '../../../../src/services/admission/tokenServer.ts';

const ids = ['n1', 'n2', 'n3'];
const servers = ids.map((id) => ({ id, hostPort: `${id}:7` }));
const fullBucket = 300_000;
const running = new Map<string, TokenServer>();
let nowMs: number;
let heldMessages: (() => void)[] | undefined;

function start(node: string, isFresh: boolean, leaving: string[] = []) {
  const staying = servers.filter(({ id }) => !leaving.includes(id));
  const server = new TokenServer({
    node,
    servers: staying,
    leaving,
    isFresh,
    nowMs: () => nowMs,
    send(to, message) {
      const deliver = () =>
        running.get(to)!.receive(decodeFleetMessage(JSON.stringify(message))!, node);
      if (heldMessages === undefined) deliver();
      else heldMessages.push(deliver);
    },
  });
  running.set(node, server);
  return server;
}

const ask = (node: string, wanted: number, fields: object = {}) =>
  running.get(node)!.answer({
    bucket: 'write t',
    units: 1,
    isOnDemand: false,
    router: 'r',
    number: 1,
    refused: 0,
    restarts: undefined,
    wanted,
    ...fields,
  });

beforeEach(() => {
  nowMs = 0;
  heldMessages = undefined;
  for (const id of ids) start(id, true);
});

it('grants a bucket once, whichever servers are asked', () => {
  expect(ids.map((id) => ask(id, 200_000)!.tokens)).toEqual([200_000, 100_000, 0]);
});

it('keeps a level through a restart of every server in turn, whatever a stale router reports', () => {
  ask('n1', fullBucket);
  for (const id of ids) {
    start(id, false);
    expect(ask(id, 1_000)).toBeUndefined();
    for (const other of running.values()) other.onConnected(id);
  }
  const seen = { run: 'long ago', left: fullBucket, agoMs: 0 };
  expect(ask('n1', fullBucket, { restarts: 0, seen })).toMatchObject({ tokens: 0, left: 0 });
});

it('starts with a full bucket once every other server has reported none, or after three seconds', () => {
  const restarted = start('n1', false);
  running.get('n2')!.onConnected('n1');
  expect(ask('n1', 1_000)).toBeUndefined();
  running.get('n3')!.onConnected('n1');
  expect(ask('n1', 1_000)!.left).toBe(fullBucket - 1_000);

  const alone = start('n2', false);
  for (nowMs of [10_000, 12_999]) alone.tick();
  expect(ask('n2', 1_000)).toBeUndefined();
  nowMs = 13_000;
  for (const server of [alone, restarted]) server.tick();
  expect(ask('n2', 1_000)!.tokens).toBe(1_000);
});

it('repays tokens that two servers have both granted, but for at most four seconds', () => {
  heldMessages = [];
  for (const id of ['n1', 'n2']) expect(ask(id, fullBucket)!.tokens).toBe(fullBucket);
  for (const deliver of heldMessages) deliver();
  nowMs = 4_999;
  expect(ask('n1', 1_000)!.tokens).toBe(0);
  nowMs = 5_000;
  expect(ask('n1', 1_000)!.tokens).toBe(1_000);
});

it('reports to a node that is leaving, but does not wait for it', () => {
  start('n1', false, ['n3']);
  running.get('n2')!.onConnected('n1');
  expect(['n1', 'n3'].map((id) => ask(id, fullBucket)!.tokens)).toEqual([fullBucket, 0]);
});

it('keeps its burst if the reports of ten minutes arrive together', () => {
  heldMessages = [];
  for (; nowMs < 600_000; nowMs += 2_000) ask('n1', 1_000);
  for (const deliver of heldMessages) deliver();
  expect(ask('n2', fullBucket)!.tokens).toBeGreaterThanOrEqual(fullBucket - 2_000);
});

it('keeps its burst if it has granted a little while those reports were held up', () => {
  const rate = { units: 10 };
  heldMessages = [];
  for (; nowMs < 600_000; nowMs += 2_000) ask('n1', 12_000, rate);
  ask('n2', 1_000, rate);
  for (const deliver of heldMessages) deliver();
  expect(ask('n2', 1_000, rate)!.left).toBeGreaterThanOrEqual(10 * fullBucket - 20_000);
});

it('keeps its burst if the reports of two servers are held up together', () => {
  const rate = { units: 10 };
  heldMessages = [];
  for (; nowMs < 600_000; nowMs += 4_000) for (const id of ['n1', 'n2']) ask(id, 12_000, rate);
  for (const deliver of heldMessages) deliver();
  expect(ask('n3', 1_000, rate)!.left).toBeGreaterThanOrEqual(10 * fullBucket - 40_000);
});

it('empties the bucket of two servers that exceed the rate only together, and report late', () => {
  const rate = { units: 10 };
  let granted = 0;
  heldMessages = [];
  for (; nowMs < 3_600_000; nowMs += 500) {
    if (nowMs % 10_000 === 0) for (const deliver of heldMessages.splice(0)) deliver();
    for (const id of ['n1', 'n2']) granted += ask(id, 3_000, rate)!.tokens;
  }
  const reportsInFlight = 100_000;
  expect(granted).toBeLessThanOrEqual(10 * (fullBucket + nowMs) + reportsInFlight);
});

it('grants about one bucket from two servers whose reports are slow', () => {
  const inFlight: (() => void)[][] = [[], [], [], [], [], [], []];
  let granted = 0;
  for (; nowMs < 10_000; nowMs += 20) {
    for (const deliver of inFlight.shift()!) deliver();
    inFlight.push((heldMessages = []));
    granted += ask('n1', 1_000)!.tokens + ask('n2', 1_000)!.tokens;
  }
  const reportsInFlight = 7_000;
  expect(granted).toBeLessThanOrEqual(fullBucket + nowMs + reportsInFlight);
});

it('gains nothing over time from two servers whose reports stall again and again', () => {
  let granted = 0;
  heldMessages = [];
  for (; nowMs < 600_000; nowMs += 100) {
    if (nowMs % 4_000 >= 2_000) for (const deliver of heldMessages.splice(0)) deliver();
    granted += ask('n1', 1_000)!.tokens + ask('n2', 1_000)!.tokens;
  }
  const reportsInFlight = 20_000;
  expect(granted).toBeLessThanOrEqual(fullBucket + nowMs + reportsInFlight);
});

it('neither loses the burst nor prolongs an overdraft when the rate is lowered', () => {
  ask('n1', 900_000, { units: 1_000 });
  ask('n1', 1_000);
  expect(ask('n2', fullBucket)!.tokens).toBeGreaterThanOrEqual(fullBucket - 5_000);

  const other = { bucket: 'write u' };
  heldMessages = [];
  for (const id of ['n1', 'n2']) ask(id, 1_000 * fullBucket, { ...other, units: 1_000 });
  for (const deliver of heldMessages) deliver();
  expect(ask('n1', 1_000, other)!.tokens).toBe(0);
  nowMs = 5_000;
  expect(ask('n1', 1_000, other)!.tokens).toBe(1_000);
});

it('raises the level of the others by the tokens that a router returns', () => {
  const { run, grant } = ask('n1', 100_000)!;
  ask('n1', 0, { returned: { run, grant, number: 1, tokens: 60_000 } });
  expect(ask('n2', fullBucket)!.tokens).toBe(260_000);
});

it('lists the servers only for a router that has another ring', () => {
  const rings = [digestOf(ids.toReversed()), digestOf(['n1', 'n2'])];
  const lists = rings.map((ring) => ask('n1', 1_000, { ring })!.servers);
  expect(lists).toEqual([undefined, servers]);
});
