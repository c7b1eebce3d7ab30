/**
 * Callers of the first group who wait for nobody, each at one node whether it leads or not, and a control plane that
 * asks as rashly. Clients that wait for their last answer are all held up just when a leader is in trouble.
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
/** No fault of a node's links with other nodes cuts it off. */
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
  /** Of each epoch that a change was asked for in. */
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

  /** To another key: an order is soon found of a few calls that nobody answered, and not of many. */
  moveOn(): void {
    const { groups } = this.#ground.region.config;
    do this.#key = `crowd ${(this.#keys += 1)}`;
    while (groupOf(this.#key, groups.length) !== group);
  }

  /** Writes, all at once. */
  write(node: string, count: number): Promise<unknown> {
    return this.#writeBy(this.#callers.get(node)!, count);
  }

  /** The same by a new client, who looks for the leader: the links of the others may have gone with the power. */
  writeAnew(count: number): Promise<unknown> {
    return this.#ground.withClient((caller) => this.#writeBy(caller, count));
  }

  #writeBy({ client }: SimulatedClient, count: number): Promise<unknown> {
    const put = (): Promise<unknown> => this.#workload.put(this.#name(), client, this.#key);
    return Promise.all(Array.from({ length: count }, put));
  }

  /** A write, one whose condition does not hold, and a strong read. */
  call(node: string): void {
    const { client } = this.#callers.get(node)!;
    void this.write(node, 1);
    void this.#workload.putIf(this.#name(), client, this.#key, 'never written');
    void this.#workload.get(this.#name(), client, this.#key);
  }

  /**
   * The next epoch is asked for, with the members of this one. What was asked for the epoch before comes again ahead of
   * it, and it comes twice: so it is with two control planes, one of them late.
   */
  change(node: string): void {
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

  /** What they saw is checked. */
  async leave(): Promise<void> {
    await this.#ground.pass(2 * timeoutMs * 1_000);
    for (const { life } of this.#callers.values()) life.end(true);
    const wrong = this.#workload.wrong ?? this.#workload.judge()?.why;
    if (wrong !== undefined) throw new Shortfall(wrong);
  }
}
