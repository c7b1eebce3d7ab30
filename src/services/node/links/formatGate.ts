/**
 * The one gate for all that earlier programs would misread: src/protocol/deployment.ts decides, this
 * performs. What must hold: others are told, and writes are taken by, only what the node's folder keeps.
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
  readonly own: Pick<OwnIdentity, 'formats' | 'keepFormats'>;
  /** Others are to be told again. */
  readonly changed: () => void;
  /** Whether a link that a node has made to this one is open. */
  readonly speaks: (node: string) => boolean;
}

export class FormatGate {
  readonly #o: FormatGateOptions;
  /** What each has told last. */
  readonly #met = new Map<string, Told>();
  #state: State;
  #kept: Kept;
  #isKeeping = false;

  constructor(o: FormatGateOptions) {
    this.#o = o;
    this.#kept = o.own.formats;
    this.#state = this.#anew(this.#kept);
  }

  /** As after a start, with all heard again that count: one that leaves counts only as long as it speaks. */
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

  /** Why something may not be written now; undefined: it may. To ask begins to bring its format into use. */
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
    this.#o.own.keepFormats({ pinned, inUse }).then(
      () => {
        this.#isKeeping = false;
        this.#kept = { pinned, inUse };
        this.#o.changed();
        this.#step(this.#state);
      },
      // Where the disk takes nothing now, the next step tries again.
      () => (this.#isKeeping = false),
    );
  }
}
