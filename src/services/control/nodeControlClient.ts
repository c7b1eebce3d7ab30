/** The client for the node requests that only the control plane is allowed to send. */
import { rangeKey } from '../../storage/placement.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Wire } from '../../platform/wire.ts';
import type { RegionConfig } from '../region/regionConfig.ts';
import { NodeLink } from '../requests/nodeLink.ts';
import type { Answer } from '../requests/nodeLink.ts';
import type { ControlOp, ScrubOp } from '../requests/requestCodec.ts';

export interface NodeControlClientOptions {
  readonly region: RegionConfig;
  readonly wire: Wire;
  readonly clock: Clock;
}

const defaultTimeoutMs = 2_000;

export class NodeControlClient {
  readonly #links: ReadonlyMap<string, NodeLink>;

  constructor({ region, wire, clock }: NodeControlClientOptions) {
    this.#links = new Map(
      region.nodes.map(({ id, address }) => {
        const linkOptions = {
          id,
          address,
          region: region.region,
          wire,
          clock,
          role: 'control',
        } as const;
        return [id, new NodeLink(linkOptions)];
      }),
    );
  }

  async ask(
    node: string,
    group: number,
    op: ControlOp | ScrubOp,
    timeoutMs = defaultTimeoutMs,
  ): Promise<Answer> {
    return (await this.#links.get(node)?.ask({ group, key: '', op }, timeoutMs)) ?? 'unsent';
  }

  /**
   * Reads the group's key range from the node's replica, which works without a leader. Returns null
   * if the replica has none, and undefined if the node does not respond.
   */
  async rangeText(node: string, group: number): Promise<string | null | undefined> {
    const op = { kind: 'item', isEventual: true } as const;
    const answer = await this.#links.get(node)?.ask({ group, key: rangeKey, op }, defaultTimeoutMs);
    if (typeof answer !== 'object') return undefined;
    return answer.status === 'ok' ? answer.value : null;
  }

  /** Closes the connection to a node until the next request. */
  disconnect(node: string): void {
    this.#links.get(node)?.disconnect();
  }

  close(): void {
    for (const link of this.#links.values()) link.close();
  }
}
