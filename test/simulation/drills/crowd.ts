/**
 * Open-loop clients of group 1, which send requests without waiting for earlier responses. Each is
 * pinned to one node, whether or not that node leads, and can also send membership changes as a
 * control plane would. Closed-loop clients would all be blocked exactly when the leader is in
 * difficulty.
 */
import type { Configuration } from '../../../src/protocol/membership/state.ts';
import type { NodeEntry } from '../../../src/services/region/regionConfig.ts';
import { NodeLink } from '../../../src/services/requests/nodeLink.ts';
import { groupOf } from '../../../src/storage/placement.ts';
import { clientHosts } from '../faults.ts';
import type { SimulatedRegion } from '../simulatedRegion.ts';
import { Workload } from '../workload.ts';
import type { SimulatedClient } from '../workload.ts';
import { Shortfall } from './ground.ts';
import type { Ground } from './ground.ts';

export const group = 1;
/** A client host, so that faults on the links between nodes do not affect it. */
const host = clientHosts[0]!;
const timeoutMs = 100;

interface Caller extends SimulatedClient {
  readonly control: NodeLink;
}

function callerAt(region: SimulatedRegion, node: NodeEntry): Caller {
  const own = region.clientOn(host, timeoutMs, { ...region.config, nodes: [node] });
  const control = new NodeLink({
    id: node.id,
    address: node.address,
    region: region.config.region,
    wire: region.network.wireOf(own.life),
    clock: own.life.clock,
    role: 'control',
  });
  return { ...own, control };
}

export class Crowd {
  readonly #ground: Ground;
  readonly #workload: Workload;
  readonly #callers: ReadonlyMap<string, Caller>;
  /** The membership change that was requested in each epoch. */
  readonly #asked = new Map<number, Configuration>();
  #keys = 0;
  #key = '';
  #calls = 0;

  constructor(ground: Ground) {
    const { region, random } = ground;
    const storage = region.config.nodes.filter(({ role }) => role === 'storage');
    const values = { repeats: false, valueBytes: 0 };
    this.#ground = ground;
    this.#workload = new Workload({
      events: region.events,
      random,
      keys: [],
      restUs: 0,
      ...values,
    });
    this.#callers = new Map(storage.map((node) => [node.id, callerAt(region, node)]));
    this.moveOn();
  }

  /**
   * Switches to a new key. The linearizability check is fast only if each key has few unanswered
   * calls.
   */
  moveOn(): void {
    const { groups } = this.#ground.region.config;
    do this.#key = `crowd ${(this.#keys += 1)}`;
    while (groupOf(this.#key, groups.length) !== group);
  }

  /** Sends `count` concurrent writes to the node. */
  write(node: string, count: number): Promise<unknown> {
    return this.#writeBy(this.#callers.get(node)!, count);
  }

  /**
   * Sends concurrent writes through a new client, which looks for the leader. The pinned clients
   * may have lost their connections in a power failure.
   */
  writeAnew(count: number): Promise<unknown> {
    return this.#ground.withClient((caller) => this.#writeBy(caller, count));
  }

  #writeBy({ client }: SimulatedClient, count: number): Promise<unknown> {
    const put = (): Promise<unknown> => this.#workload.put(this.#name(), client, this.#key);
    return Promise.all(Array.from({ length: count }, put));
  }

  /** Sends the node a write, a write whose condition is false, and a strong read. */
  call(node: string): void {
    const { client } = this.#callers.get(node)!;
    void this.write(node, 1);
    void this.#workload.putIf(this.#name(), client, this.#key, 'never written');
    void this.#workload.get(this.#name(), client, this.#key);
  }

  /**
   * Requests a new epoch with unchanged members. The request is sent twice, after a replay of the
   * previous epoch's request, as would happen with two control planes of which one lags.
   */
  requestNewEpoch(node: string): void {
    const state = this.#ground.region.machine(node).node?.replicas.get(group)?.lasting;
    if (state === undefined || state.epoch === 0) return;
    const { members, storage } = state.group;
    const next = { epoch: state.epoch, members, storage };
    this.#asked.set(next.epoch, next);
    for (const each of [this.#asked.get(next.epoch - 1) ?? [], next, next].flat()) {
      const op = { kind: 'reconfigure', ...each } as const;
      void this.#callers.get(node)!.control.ask({ group, key: '', op }, timeoutMs);
    }
  }

  #name(): string {
    return `crowd.${(this.#calls += 1)}`;
  }

  /** Stops the clients and checks their history. */
  async leave(): Promise<void> {
    await this.#ground.pass(2 * timeoutMs * 1_000);
    for (const { life } of this.#callers.values()) life.end(true);
    const wrong = this.#workload.wrong ?? this.#workload.judge()?.why;
    if (wrong !== undefined) throw new Shortfall(wrong);
  }
}
