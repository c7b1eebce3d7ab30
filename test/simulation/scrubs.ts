/**
 * Runs on-demand and periodic scrubs in a simulated region, and checks their results. A scrub
 * compares the checksums of a group's replicas with a copy rebuilt from the archive.
 *
 * Invariants:
 * - A scrub reports no damage in the archive or in a replica whose disk is intact.
 * - A replica that the scrub waits for computes its checksum at exactly the requested slot.
 */
import type { ChecksumResult } from '../../src/services/replica/checksumMarker.ts';
import { NodeLink } from '../../src/services/requests/nodeLink.ts';
import type { Answer } from '../../src/services/requests/nodeLink.ts';
import type { Request } from '../../src/services/requests/requestCodec.ts';
import { ReferenceCopies } from '../../src/services/scrub/referenceCopies.ts';
import { ScrubScheduler } from '../../src/services/scrub/scrubScheduler.ts';
import { GroupScrubber } from '../../src/services/scrub/scrubGroup.ts';
import type { GroupScrub } from '../../src/services/scrub/scrubGroup.ts';
import { Archive } from '../../src/storage/archive/archive.ts';
import { memoryEngine } from '../../src/storage/items/memoryEngine.ts';
import type { Machine } from './machine.ts';
import type { SimulatedProcess } from './simulatedProcess.ts';
import type { SimulatedRegion } from './simulatedRegion.ts';

export class ScrubRunner {
  readonly #region: SimulatedRegion;
  readonly #proc: SimulatedProcess;
  readonly #links: readonly NodeLink[];

  constructor(region: SimulatedRegion) {
    this.#region = region;
    this.#proc = region.spawnProcess('control');
    const { clock } = this.#proc;
    const { nodes, region: name } = region.config;
    const wire = region.network.wireOf(this.#proc);
    this.#links = nodes.map(({ id, address }) => {
      const link = new NodeLink({ id, address, region: name, wire, clock, role: 'control' });
      const ask = link.ask.bind(link);
      link.ask = async (request, timeoutMs) => {
        const answer = await ask(request, timeoutMs);
        this.#checkResponse(id, request, answer);
        return answer;
      };
      return link;
    });
  }

  /** Starts the periodic scrub of all groups. */
  startPeriodic(everyMs: number): void {
    const groups = (): readonly number[] => this.#region.groups;
    const ignore = (): void => undefined;
    const scrubGroup = this.#scrubGroup;
    const { clock, wallMs } = this.#proc;
    const schedulerOptions = {
      groups,
      everyMs,
      clock,
      wallMs,
      hasArchive: true,
      onFinding: ignore,
      onFailure: ignore,
    };
    void new ScrubScheduler({ ...schedulerOptions, scrubGroup });
  }

  /** Scrubs all groups once, now. */
  run(): Promise<GroupScrub[]> {
    const { signal } = new AbortController();
    return Promise.all(this.#region.groups.map((group) => this.#scrubGroup(group, signal)));
  }

  stop(): void {
    this.#proc.exit(true);
  }

  readonly #scrubGroup = async (group: number, signal: AbortSignal): Promise<GroupScrub> => {
    const archive = new Archive(this.#region.objects.storeOf(this.#proc));
    const references = new ReferenceCopies(archive, await memoryEngine(), signal);
    const { clock } = this.#proc;
    const scrubberOptions = {
      links: this.#links,
      clock,
      signal,
      archive,
      rebuildAt: references.rebuildAt,
    };
    const result = await references.finish(
      await new GroupScrubber({ ...scrubberOptions, group }).run(),
    );
    this.#checkResult(result);
    return result;
  };

  #checkResult(result: GroupScrub): void {
    const { machines } = this.#region;
    // A corrupt item may go unnoticed until another disk has been damaged.
    const isDamaged = (machine: Machine | undefined): boolean =>
      machine !== undefined &&
      (machine.isDiskDamaged || machine.itemEngine.wasCorruptedIn(result.group));
    const hasFalsePositive = result.copies.some(({ state, node }) => {
      // `unjudged` means that the copies differ, and the scrub cannot tell which one is wrong.
      if (state === 'unjudged') return !machines.values().some(isDamaged);
      return state === 'differs' && !isDamaged(machines.get(node));
    });
    if (!hasFalsePositive && result.archive.length === 0) return;
    this.#region.failure ??= `a scrub reports damage in intact data: ${JSON.stringify(result)}`;
  }

  #checkResponse(node: string, { group, op }: Omit<Request, 'id'>, answer: Answer): void {
    if (op.kind !== 'checksum' || typeof answer === 'string' || answer.status !== 'ok') return;
    const checksumResult = JSON.parse(answer.value ?? '') as ChecksumResult;
    if (checksumResult.kind !== 'dropped' || checksumResult.applied <= op.slot) return;
    this.#region.failure ??= `${node} was to be read at slot ${op.slot} of group ${group}, but advanced past it`;
  }
}
