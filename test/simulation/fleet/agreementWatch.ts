/**
 * Checks TokenRing's `AgreementProp` on whole endpoints: long after the last fault, all of them get a
 * table's tokens from one node, and none asks a node that has left. No client can see this.
 */
import { decodeTokenRequest } from '../../../src/services/admission/tokenCodec.ts';
import type { SimulatedRegion } from '../simulatedRegion.ts';

export class AgreementWatch {
  failure: string | undefined;
  /** The grants that were compared with an earlier one of another endpoint. */
  comparedGrants = 0;
  #formerNodes: readonly string[] | undefined;
  readonly #firstGrants = new Map<string, { readonly host: string; readonly node: string }>();

  constructor(region: SimulatedRegion) {
    const clientOn = region.clientOn.bind(region);
    region.clientOn = (host, ...rest) => {
      const { client, ...others } = clientOn(host, ...rest);
      const askNode = client.askNode.bind(client);
      client.askNode = async (node, key, timeoutMs) => {
        const request = this.#formerNodes && decodeTokenRequest(key);
        if (request && this.#formerNodes!.includes(node))
          this.failure ??= `${host} still asks ${node} for tokens, which has left the region`;
        const text = await askNode(node, key, timeoutMs);
        if (request && text !== undefined) this.#compare(request.bucket, host, node);
        return text;
      };
      return { client, ...others };
    };
  }

  /** Call this once the endpoints have had time to agree. */
  begin(formerNodes: readonly string[]): void {
    this.#formerNodes = formerNodes;
  }

  #compare(bucket: string, host: string, node: string): void {
    const first = this.#firstGrants.get(bucket) ?? { host, node };
    this.#firstGrants.set(bucket, first);
    if (first.host !== host) this.comparedGrants += 1;
    if (first.node !== node)
      this.failure ??= `AgreementProp does not hold: the bucket ${bucket} is at ${first.node} for ${first.host}, but at ${node} for ${host}`;
  }
}
