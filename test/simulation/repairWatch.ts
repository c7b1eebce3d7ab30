/**
 * Checks that no repair costs a group a copy. A client would notice only after one more failure.
 *
 * Invariants:
 * - A control plane proposes only a member that has copied something.
 * - A node deletes a storage member's replica only if its disk was damaged, and never the last one.
 */
import { NodeControlClient } from '../../src/services/control/nodeControlClient.ts';
import { ReplicaHost } from '../../src/services/node/hosting/hosting.ts';
import { nodeOf } from '../../src/services/region/replicaNames.ts';
import type { Replica } from '../../src/services/replica/replica.ts';
import type { ChosenGroup } from './chosenGroups.ts';
import { onReplicaStarted } from './replicaStarts.ts';
import type { SimulatedRegion } from './simulatedRegion.ts';
import { Spies } from './storage/spies.ts';

export class RepairWatch {
  readonly #region: SimulatedRegion;
  readonly #groups: () => readonly ChosenGroup[];
  readonly #spies = new Spies();
  /** The future members that have never held a slot, by name. */
  readonly #emptyCopies = new Map<string, Replica>();
  readonly #startedNames = new Set<string>();

  constructor(region: SimulatedRegion, groups: () => readonly ChosenGroup[]) {
    this.#region = region;
    this.#groups = groups;
    onReplicaStarted(region, (replica) => {
      const { id } = replica.stateWithoutLeases.group;
      if (this.#emptyCopies.has(id) || !this.#startedNames.has(id))
        this.#emptyCopies.set(id, replica);
      this.#startedNames.add(id);
    });
    const onProposal = this.#onProposal.bind(this);
    this.#spies.wrap(NodeControlClient.prototype, 'ask', (ask) => {
      return function (this: NodeControlClient, node, group, op, ...rest) {
        if (op.kind === 'reconfigure') onProposal(group, op.members);
        return ask.call(this, node, group, op, ...rest);
      };
    });
    const onRetire = this.#onRetire.bind(this);
    this.#spies.wrap(ReplicaHost.prototype, 'retire', (retire) => {
      return function (this: ReplicaHost, group, name, epoch) {
        const state = this.replicas.get(group)?.stateWithoutLeases;
        if (epoch > 0 && state?.epoch === epoch && state.group.id === name) onRetire(group, name);
        return retire.call(this, group, name, epoch);
      };
    });
  }

  get counts(): Readonly<Record<string, number>> {
    return this.#spies.counts;
  }

  /** Call this after each event. Returns the first violation. */
  check(): string | undefined {
    for (const [name, { stateWithoutLeases, progress }] of this.#emptyCopies)
      if (stateWithoutLeases.epoch > 0 || progress.copied > 0) this.#emptyCopies.delete(name);
    return this.#spies.failure;
  }

  stop(): void {
    this.#spies.restore();
  }

  #epochsOf(group: number): ChosenGroup['epochs'] {
    return this.#groups().find(({ number }) => number === group)?.epochs ?? [];
  }

  #onProposal(group: number, members: readonly string[]): void {
    const isNew = (name: string): boolean =>
      !this.#epochsOf(group).some((epoch) => epoch.members.includes(name));
    const empty = members.find((member) => this.#emptyCopies.has(member) && isNew(member));
    const violation = empty && `group ${group}: the empty copy ${empty} is to displace a voter`;
    this.#spies.report('new members checked', violation);
  }

  #onRetire(group: number, name: string): void {
    const reason = this.#whyNeeded(group, name);
    this.#spies.report(
      'deletions of replicas checked',
      reason && `group ${group}: ${name} is deleted, although ${reason}`,
    );
  }

  #whyNeeded(group: number, name: string): string | undefined {
    const storage = this.#epochsOf(group).at(-1)?.storage ?? [];
    if (!storage.includes(name)) return undefined;
    if (storage.length === 1) return 'it has the only copy of the items';
    const { isDiskDamaged, damagedGroups } = this.#region.machine(nodeOf(undefined, name));
    return isDiskDamaged || damagedGroups.has(group) ? undefined : 'it is an intact member';
  }
}
