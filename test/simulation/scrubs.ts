/**
 * Runs on-demand and periodic scrubs in a simulated region, and checks their results.
 *
 * Invariants:
 * - A scrub reports no damage in the archive or in a replica whose disk is intact.
 * - A replica that the scrub waits for is read exactly at the marked slot.
 */
import type { Reading } from '../../src/services/replica/copyMark.ts';
import { NodeLink } from '../../src/services/requests/nodeLink.ts';
import type { Answer } from '../../src/services/requests/nodeLink.ts';
import type { Request } from '../../src/services/requests/requestCodec.ts';
import { References } from '../../src/services/scrub/references.ts';
import { Scrubbing } from '../../src/services/scrub/scrubbing.ts';
import { GroupScrubber } from '../../src/services/scrub/scrubGroup.ts';
import type { GroupScrub } from '../../src/services/scrub/scrubGroup.ts';
import { Archive } from '../../src/storage/archive/archive.ts';
import { memoryEngine } from '../../src/storage/items/itemEngine.ts';
import type { ProcessLife } from './processLife.ts';
import type { SimulatedRegion } from './simulatedRegion.ts';

export class Scrubs {
  readonly #region: SimulatedRegion;
  readonly #life: ProcessLife;
  readonly #links: readonly NodeLink[];

  constructor(region: SimulatedRegion) {
    this.#region = region;
    this.#life = region.lifeOn('control');
    const { clock } = this.#life;
    const { nodes, region: name } = region.config;
    const wire = region.network.wireOf(this.#life);
    this.#links = nodes.map(({ id, address }) => {
      const link = new NodeLink({ id, address, region: name, wire, clock, role: 'control' });
      const ask = link.ask.bind(link);
      link.ask = async (question, timeoutMs) => {
        const answer = await ask(question, timeoutMs);
        this.#hear(id, question, answer);
        return answer;
      };
      return link;
    });
  }

  /** Starts the periodic scrub of all groups. */
  begin(everyMs: number): void {
    const groups = (): readonly number[] => this.#region.groups;
    const told = (): void => undefined;
    const scrubGroup = this.#scrubGroup;
    const { clock, wallMs } = this.#life;
    const about = { groups, everyMs, clock, wallMs, archives: true, found: told, failed: told };
    void new Scrubbing({ ...about, scrubGroup });
  }

  /** Scrubs all groups once, now. */
  run(): Promise<GroupScrub[]> {
    const { signal } = new AbortController();
    return Promise.all(this.#region.groups.map((group) => this.#scrubGroup(group, signal)));
  }

  end(): void {
    this.#life.end(true);
  }

  readonly #scrubGroup = async (group: number, signal: AbortSignal): Promise<GroupScrub> => {
    const archive = new Archive(this.#region.objects.storeOf(this.#life));
    const references = new References(archive, await memoryEngine(), signal);
    const { clock } = this.#life;
    const of = { links: this.#links, clock, signal, archive, rebuiltAt: references.rebuiltAt };
    const scrubbed = await references.judged(await new GroupScrubber({ ...of, group }).run());
    this.#judge(scrubbed);
    return scrubbed;
  };

  #judge(scrubbed: GroupScrub): void {
    const { machines } = this.#region;
    const isAnyHarmed = [...machines.values()].some(({ harmed }) => harmed);
    const wrongly = scrubbed.copies.some(({ state, node }) => {
      if (state === 'unjudged') return !isAnyHarmed;
      return state === 'differs' && machines.get(node)?.harmed !== true;
    });
    if (!wrongly && scrubbed.archive.length === 0) return;
    this.#region.wrong ??= `a scrub reports damage in intact data: ${JSON.stringify(scrubbed)}`;
  }

  #hear(node: string, { group, op }: Omit<Request, 'id'>, answer: Answer): void {
    if (op.kind !== 'checksum' || typeof answer === 'string' || answer.status !== 'ok') return;
    const reading = JSON.parse(answer.value ?? '') as Reading;
    if (reading.kind !== 'dropped' || reading.applied <= op.slot) return;
    this.#region.wrong ??= `${node} was to be read at slot ${op.slot} of group ${group}, but advanced past it`;
  }
}
