/**
 * The clients of a spec behaviour: one for each of its calls, and one observer for each storage
 * node, which sends consistent reads to that node only. Together they record one history.
 */
import type { Operation } from '../../../conformance/history.ts';
import type { Arrival } from '../network.ts';
import { SeededRandom } from '../seededRandom.ts';
import { SimulatedEndpoint } from '../simulatedEndpoint.ts';
import type { SimulatedRegion } from '../simulatedRegion.ts';
import { Workload } from '../workload.ts';
import type { KeyClient } from '../workload.ts';
import { DirectedClient } from './directedClient.ts';
import { directedTable } from './endpointKeys.ts';
import { none } from './specValues.ts';
import type { SpecOperation } from './specValues.ts';

const callTimeoutMs = 10_000;
/** This is so short that a rejected observer gives up instead of retrying. */
const observerTimeoutMs = 5;
/** With values this large, an election omits the entries that the candidate already has. */
const largeValueBytes = 70_000;
const retryUs = 100_000;

export class DirectedClients {
  readonly #region: SimulatedRegion;
  readonly #operations: ReadonlyMap<string, SpecOperation>;
  readonly #keys: readonly string[];
  readonly #workload: Workload;
  readonly #random: SeededRandom;
  readonly #usesEndpoints: boolean;
  readonly #valueBytes: number;
  readonly #byHost = new Map<string, DirectedClient>();
  readonly #calls = new Map<string, 'open' | 'returned'>();
  #reads = 0;

  constructor(
    region: SimulatedRegion,
    operations: ReadonlyMap<string, SpecOperation>,
    seed: number,
  ) {
    const random = new SeededRandom(seed, 50);
    this.#region = region;
    this.#random = random;
    this.#operations = operations;
    this.#keys = [...new Set(['k', ...[...operations.values()].map(({ key }) => key)])];
    this.#usesEndpoints = random.chance(0.6);
    this.#valueBytes = random.chance(0.25) ? largeValueBytes : 0;
    const { events } = region;
    this.#workload = new Workload({
      events,
      random,
      keys: [],
      thinkTimeUs: 0,
      repeats: false,
      valueBytes: 0,
    });
  }

  get history(): readonly Operation[] {
    return this.#workload.history;
  }

  get failure(): string | undefined {
    const clients = [...this.#byHost.values()];
    return (
      this.#workload.failure ?? clients.find((each) => each.endpoint?.failure)?.endpoint?.failure
    );
  }

  /** Needs a serving leader. Afterwards no client can reach a node until it is admitted. */
  async prepare(observed: readonly string[]): Promise<void> {
    if (this.#usesEndpoints) {
      const creator = new SimulatedEndpoint(this.#region, 'creator', false);
      creator.hasWorkers = false;
      creator.start();
      await creator.ask('CreateTable', directedTable);
      creator.proc.exit(true);
    }
    for (const call of this.#operations.keys()) this.#add(call, callTimeoutMs);
    for (const node of observed) this.#add(`observer of ${node}`, observerTimeoutMs);
    await Promise.all([...this.#byHost.values()].map((client) => client.prepare()));
    for (const client of this.#byHost.values()) client.disconnect();
  }

  #add(host: string, timeoutMs: number): DirectedClient {
    const firstRead = this.#usesEndpoints ? this.#random.below(3) : undefined;
    const client = new DirectedClient({ region: this.#region, host, timeoutMs, firstRead });
    this.#byHost.set(host, client);
    return client;
  }

  clientFor(call: string): DirectedClient {
    return this.#byHost.get(call)!;
  }

  /** Handles a frame to or from one of these clients. Returns false for any other frame. */
  intercept(arrival: Arrival): boolean {
    const [sender, receiver] = [this.#byHost.get(arrival.from), this.#byHost.get(arrival.to)];
    sender?.requestArrived(arrival);
    receiver?.responseArrived(arrival);
    return sender !== undefined || receiver !== undefined;
  }

  isRefused(host: string, node: string): boolean {
    return this.#byHost.get(host)?.isRefusedBy(node) === true;
  }

  hasReturned(call: string): boolean {
    return this.#calls.get(call) === 'returned';
  }

  /** Starts the call, unless it has already started. */
  invoke(call: string): void {
    if (this.#calls.has(call)) return;
    this.#calls.set(call, 'open');
    void this.#perform(call, this.#operations.get(call)!).then(() =>
      this.#calls.set(call, 'returned'),
    );
  }

  /** Keys are prefixed, because the clients of the fault phase use the same group. */
  #perform(call: string, { kind, key: name, expected }: SpecOperation): Promise<unknown> {
    const { keyClient: keys } = this.clientFor(call);
    const key = `directed-${name}`;
    const padded = (value: string): string => value.padEnd(this.#valueBytes);
    const workload = this.#workload;
    switch (kind) {
      case 'put':
        return workload.call(call, { op: 'put', key, value: call }, () =>
          keys.put(key, padded(call)),
        );
      case 'delete':
        return workload.call(call, { op: 'delete', key }, () => keys.delete(key));
      case 'cas': {
        const old = expected === none ? null : expected;
        return workload.call(call, { op: 'cas', key, value: [old, call] }, () =>
          keys.putIf(key, padded(call), old && padded(old)),
        );
      }
      case 'read':
        return workload.get(call, keys, key);
      default:
        return workload.eventualGet(call, keys, key);
    }
  }

  /** Asks this node for a consistent read, and returns whether it answered. */
  observe(node: string): Promise<boolean> {
    const observer = this.clientFor(`observer of ${node}`);
    observer.admitTo(node);
    return this.#read(observer.keyClient, this.#random.pick(this.#keys));
  }

  async #read(keys: KeyClient, key: string): Promise<boolean> {
    const process = `read ${(this.#reads += 1)}`;
    return (await this.#workload.get(process, keys, `directed-${key}`)).status === 'ok';
  }

  /** No time passes for the clients until the returned function is called, so none times out. */
  freeze(): () => void {
    const resumers = [...this.#byHost.values()].map(({ proc }) => proc.freeze());
    return () => resumers.forEach((resume) => resume());
  }

  release(): void {
    for (const client of this.#byHost.values()) client.release();
  }

  /**
   * Reads every key, so that the history exposes a write that was lost, or applied although it was
   * rejected.
   */
  async readAll(): Promise<void> {
    const { keyClient: keys, proc } = this.#add('last reader', callTimeoutMs);
    while ([...this.#calls.values()].includes('open')) await proc.wait(retryUs);
    for (const key of this.#keys) while (!(await this.#read(keys, key))) await proc.wait(retryUs);
  }

  judge(): ReturnType<Workload['judge']> {
    return this.#workload.judge();
  }
}
