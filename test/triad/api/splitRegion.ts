/**
 * An in-process region for tests of splits, with clients that increment counters in its items. A
 * split moves the upper part of a replication group's range of key hashes to a new group. The
 * splitter is the component that carries splits out.
 */
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import pino from 'pino';
import { expect } from 'vitest';
import { startEndpoint } from '../../../src/api/http/endpoint.ts';
import { encodeMultiWrite } from '../../../src/item/change.ts';
import { NodeControlClient } from '../../../src/services/control/nodeControlClient.ts';
import { Splitter } from '../../../src/services/control/splits/splitter.ts';
import type { SplitResult } from '../../../src/services/control/splits/splitter.ts';
import { AutoSplitter } from '../../../src/services/control/splits/autoSplitter.ts';
import { startInProcessRegion } from '../../../src/services/local/inProcessRegion.ts';
import { Metadata } from '../../../src/services/metadata/metadata.ts';
import { TableRecords } from '../../../src/services/metadata/tableRecords.ts';
import { fetchNodeStatuses } from '../../../src/services/node/status/nodeStatus.ts';
import { fetchPage } from '../../../src/services/region/fetchPage.ts';
import { connect } from '../../../src/services/requests/client.ts';
import type { Client } from '../../../src/services/requests/client.ts';
import { ItemClient } from '../../../src/services/requests/itemClient.ts';
import type { Answer } from '../../../src/services/requests/nodeLink.ts';
import type { ControlOp, ScrubOp } from '../../../src/services/requests/requestCodec.ts';
import { rangeKey } from '../../../src/storage/placement.ts';
import { rangeText, readRange } from '../../../src/storage/rangeText.ts';
import { realClock, wallMs } from '../../../src/platform/clock.ts';
import { securedWire } from '../../../src/platform/wire.ts';
import { hostedGroups, dedicatedGroupNumbers, waitForArchive } from './inspectRegion.ts';
import { sendRequest } from './startedEndpoint.ts';
import { isLong } from '../../tier.ts';

const host = '127.0.0.1';
const sharedGroupCount = 1;

type Region = Awaited<ReturnType<typeof startInProcessRegion>>;

export interface CounterWorkload {
  readonly counts: Record<string, number>;
  stop(): Promise<{ readonly counts: Record<string, number> }>;
}

export class SplitRegion {
  readonly #folder: string;
  readonly #url: string;
  readonly #region: Region;
  readonly #client: Client;
  readonly #endpoint: Awaited<ReturnType<typeof startEndpoint>>;
  readonly #nodes: NodeControlClient;
  readonly #splitter: Splitter;
  /** If set, intercepts the splitter's requests to group leaders. */
  interceptor:
    | ((op: ControlOp | ScrubOp, send: () => Promise<Answer>, group: number) => Promise<Answer>)
    | undefined;
  /** One `undefined` for each extra node that the splitter should see as not responding. */
  unresponsiveNodes: readonly undefined[] = [];

  private constructor(
    region: Region,
    client: Client,
    endpoint: Awaited<ReturnType<typeof startEndpoint>>,
    { port, folder }: { readonly port: number; readonly folder: string },
  ) {
    this.#folder = folder;
    this.#region = region;
    this.#client = client;
    this.#endpoint = endpoint;
    this.#url = `http://${host}:${port}/`;
    this.#nodes = new NodeControlClient({
      region: region.region,
      wire: securedWire(undefined),
      clock: realClock,
    });
    this.#splitter = new Splitter({
      items: new ItemClient(client, sharedGroupCount),
      clock: realClock,
      statuses: async () => [
        ...(await fetchNodeStatuses(region.region, undefined)),
        ...this.unresponsiveNodes,
      ],
      nodes: { ask: (node, group, op) => this.#sendToNode(node, group, op) },
    });
  }

  #sendToNode(node: string, group: number, op: ControlOp | ScrubOp): Promise<Answer> {
    const send = (): Promise<Answer> => this.#nodes.ask(node, group, op);
    return this.interceptor === undefined ? send() : this.interceptor(op, send, group);
  }

  static async start(folder: string, [controlPort = 0, port = 0]: readonly number[]) {
    const logger = pino({ level: 'silent' });
    const layout = {
      folder: join(folder, 'region'),
      groups: sharedGroupCount,
      inMemory: false,
      controlPort,
    };
    const region = await startInProcessRegion({ ...layout, logger });
    const client = connect(region.region.nodes, sharedGroupCount, { timeoutMs: 30_000 });
    const wake = () => void fetchPage(region.region.control, '/placing').catch(() => undefined);
    const endpoint = await startEndpoint({
      host,
      port,
      client,
      groups: sharedGroupCount,
      nowMs: wallMs,
      warn: (error) => console.log(error),
      ownGroups: { onDemandGroupCount: 1, wake },
    });
    return new SplitRegion(region, client, endpoint, { port, folder: layout.folder });
  }

  async send(operation: string, request: object): Promise<Readonly<Record<string, unknown>>> {
    return (await sendRequest(this.#url, operation, JSON.stringify(request))).json;
  }

  /** Splits a group of the table, at the key hash `at` if one is given. */
  split(table: string, at?: string): Promise<SplitResult> {
    return this.#splitter.split(table, at);
  }

  get config(): Region['region'] {
    return this.#region.region;
  }

  items(): ItemClient {
    return new ItemClient(this.#client, sharedGroupCount);
  }

  /** Deletes the group's replicas on every node. */
  async dropEverywhere(group: number): Promise<void> {
    for (const { id } of this.config.nodes) await this.#nodes.ask(id, group, { kind: 'drop' });
  }

  /** The first key hash of each of the table's groups, according to the table's record. */
  async rangeStarts(table: string): Promise<readonly string[] | undefined> {
    const items = new ItemClient(this.#client, sharedGroupCount);
    await new Metadata(items).find();
    return (await new TableRecords(items).find(table))?.owners?.map(({ from }) => from);
  }

  /**
   * Advances the group's generation (the version of its key range), as abandoning a split does, so
   * that the group ignores split requests that carry the old number. Returns false if it had
   * already advanced.
   */
  async endGeneration(group: number, generation: number): Promise<boolean> {
    const items = new ItemClient(this.#client, sharedGroupCount);
    const expected = (await items.get(rangeKey, /* eventual */ false, group))!;
    const range = readRange(expected);
    if (range.generation !== generation) return false;
    const value = rangeText({ ...range, generation: generation + 1 });
    return (await items.change(rangeKey, encodeMultiWrite({ expected, value, also: [] }), group))
      .isDone;
  }

  /** Starts splitting groups automatically at the given size. Returns a function that stops it. */
  startAutoSplit(thresholdBytes: number): () => Promise<void> {
    const autoSplitter = new AutoSplitter({
      items: new ItemClient(this.#client, sharedGroupCount),
      splitter: this.#splitter,
      splitBytes: thresholdBytes,
      clock: realClock,
      logger: pino({ level: 'silent' }),
    });
    return () => autoSplitter.close();
  }

  /** The numbers of the groups that are dedicated to a table and hosted by any node. */
  async dedicatedGroups(): Promise<readonly number[]> {
    return dedicatedGroupNumbers(await hostedGroups(this.#region.region));
  }

  /** Starts clients that each increment their own item in a loop. */
  startCounters(table: string, clients: number): CounterWorkload {
    let isStopped = false;
    const workload: CounterWorkload = {
      counts: {},
      stop: async () => {
        isStopped = true;
        await Promise.all(loops);
        return workload;
      },
    };
    const incrementLoop = async (i: number): Promise<void> => {
      while (!isStopped) {
        const response = await this.send('UpdateItem', {
          TableName: table,
          Key: { k: { S: `${i}` } },
          UpdateExpression: 'ADD n :one',
          ExpressionAttributeValues: { ':one': { N: '1' } },
        });
        expect(response).toEqual({});
        workload.counts[i] = (workload.counts[i] ?? 0) + 1;
        // Only the long tier saturates the machine. The pauses differ, so that writes do not bunch.
        if (!isLong) await setTimeout(10 * (i + 1));
      }
    };
    const loops = Array.from({ length: clients }, (_, i) => incrementLoop(i));
    // A failure stops all clients. The caller gets the error when it stops the workload.
    for (const each of loops) each.catch(() => (isStopped = true));
    return workload;
  }

  async waitForIncrements({ counts }: CounterWorkload, increments: number): Promise<void> {
    const sum = (): number => Object.values(counts).reduce((a, b) => a + b, 0);
    const before = sum();
    await expect.poll(sum, { timeout: 30_000 }).toBeGreaterThanOrEqual(before + increments);
  }

  async scan(TableName: string): Promise<Record<string, number>> {
    const { Items } = await this.send('Scan', { TableName, ConsistentRead: true });
    const items = Items as readonly { readonly k: { S: string }; readonly n: { N: string } }[];
    return Object.fromEntries(items.map(({ k, n }) => [k.S, Number(n.N)]));
  }

  waitUntilArchived(): Promise<void> {
    return waitForArchive(this.#folder);
  }

  async close(): Promise<void> {
    await this.#endpoint.close();
    this.#client.close();
    this.#nodes.close();
    await this.#region.close();
  }
}
