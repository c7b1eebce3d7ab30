/**
 * The single gate for all writes that earlier versions would misread. It runs the protocol of
 * src/protocol/deployment.ts.
 *
 * Invariant: the node announces a format, and accepts writes in it, only after persisting it in its
 * data directory.
 */
import { hear, init, pin, start, write } from '../../../protocol/deployment.ts';
import type { Kept, State, Told } from '../../../protocol/deployment.ts';
import { formatOf, formatText, newestFormat } from '../../region/formats.ts';
import type { FormatName } from '../../region/formats.ts';
import type { RegionConfig } from '../../region/regionConfig.ts';
import type { OwnIdentity } from '../disk/ownIdentity.ts';

export interface FormatGateOptions {
  readonly region: RegionConfig;
  readonly node: string;
  readonly own: Pick<OwnIdentity, 'formats' | 'persistFormats'>;
  /**
   * Called when the persisted formats have changed, and must be announced to the other nodes again.
   */
  readonly changed: () => void;
  /** Whether a connection from the given node to this one is open. */
  readonly speaks: (node: string) => boolean;
}

export class FormatGate {
  readonly #o: FormatGateOptions;
  /** The formats that each node last announced. */
  readonly #met = new Map<string, Told>();
  #state: State;
  #kept: Kept;
  #isKeeping = false;

  constructor(o: FormatGateOptions) {
    this.#o = o;
    this.#kept = o.own.formats;
    this.#state = this.#anew(this.#kept);
  }

  /**
   * Rebuilds the state as if after a restart, and replays the announcements. A node that is leaving
   * the region counts only while it is connected.
   */
  #anew({ pinned, inUse }: Kept): State {
    const { region, node, speaks } = this.#o;
    const others = region.nodes
      .filter(
        ({ id, leaving }) => id !== node && (leaving !== true || (this.#met.has(id) && speaks(id))),
      )
      .map(({ id }) => id);
    let state: State = { ...start(init, { reads: newestFormat, others })!, pinned, inUse };
    for (const [id, told] of this.#met) if (others.includes(id)) state = hear(state, id, told);
    return state;
  }

  get told(): Told {
    return { reads: newestFormat, ...this.#kept };
  }

  hear(node: string, told: Told): void {
    this.#met.set(node, told);
    this.#step(hear(this.#state, node, told));
  }

  /**
   * Why a feature may not be written yet, or undefined if it may. Calling this starts enabling the
   * feature's format.
   */
  whyNot(name: FormatName): string | undefined {
    const format = formatOf(name);
    if (write(this.#kept, format)) return undefined;
    const state = this.#anew(this.#state);
    this.#step(pin(state, format) ?? state);
    const lacking = Object.entries(this.#state.heard).flatMap(([node, { reads }]) => {
      return reads < format ? node : [];
    });
    const old = lacking.filter((node) => this.#met.has(node));
    if (old.length > 0)
      return `${old.join(' and ')} cannot read the format that ${name} need: upgrade to this version`;
    const missing = lacking.length > 0 ? `: start ${lacking.join(' and ')}` : '';
    return `${formatText(format)} is enabled once every node has pinned it${missing}`;
  }

  #step(state: State): void {
    this.#state = state;
    const { pinned, inUse } = state;
    if (this.#isKeeping || (pinned === this.#kept.pinned && inUse === this.#kept.inUse)) return;
    this.#isKeeping = true;
    this.#o.own.persistFormats({ pinned, inUse }).then(
      () => {
        this.#isKeeping = false;
        this.#kept = { pinned, inUse };
        this.#o.changed();
        this.#step(this.#state);
      },
      // If the disk rejects the write, the next step retries it.
      () => (this.#isKeeping = false),
    );
  }
}
