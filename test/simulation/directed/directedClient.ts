/**
 * A real client for a directed run, in which simulated nodes follow a behaviour (a sequence of
 * steps) of a TLA+ spec. The behaviour dictates which node receives each request.
 *
 * Every other node refuses the client's connections, which the client treats as attempts without
 * effect. It therefore keeps retrying until `admitTo` lets it reach a node.
 */
import { readRequest, readResponse } from '../../../src/services/requests/requestCodec.ts';
import { ByteReader } from '../../../src/platform/bytes.ts';
import type { Arrival } from '../network.ts';
import type { SimulatedProcess } from '../simulatedProcess.ts';
import { SimulatedEndpoint } from '../simulatedEndpoint.ts';
import type { SimulatedRegion } from '../simulatedRegion.ts';
import type { KeyClient } from '../workload.ts';
import { directedTable, createEndpointKeyClient } from './endpointKeys.ts';

export interface DirectedClientOptions {
  readonly region: SimulatedRegion;
  readonly host: string;
  readonly timeoutMs: number;
  /**
   * If set, the client is a DynamoDB endpoint instead of the native client. Its reads rotate
   * through GetItem, Query and Scan, and this number is the starting offset.
   */
  readonly firstReadIndex: number | undefined;
}

export class DirectedClient {
  readonly keyClient: KeyClient;
  readonly proc: SimulatedProcess;
  readonly endpoint: SimulatedEndpoint | undefined;
  /** The number of this client's requests that have reached a node or been intercepted. */
  requestCount = 0;
  /** For each node, a function that delivers a duplicate of the last request sent to it. */
  readonly redeliverByNode = new Map<string, () => void>();
  /** Whether the response to the current request is lost. The next `disconnect` resets it. */
  losesResponse = false;
  readonly #options: DirectedClientOptions;
  /** The nodes that accept this client's connections. Undefined means all of them. */
  #admittedNodes: ReadonlySet<string> | undefined;
  #shouldIntercept = false;
  #isAwaitingResponse = false;
  /** Whether the client has abandoned a request, which may therefore still arrive at any node. */
  #hasAbandonedRequest = false;
  readonly #linksWithHandshake = new WeakSet<object>();
  /** Each function releases the frames that a `disconnect` has held back on one connection. */
  readonly #heldFrameReleasers: (() => void)[] = [];

  constructor(options: DirectedClientOptions) {
    const { region, host, timeoutMs, firstReadIndex } = options;
    this.#options = options;
    if (firstReadIndex === undefined) {
      ({ client: this.keyClient, proc: this.proc } = region.clientOn(host, timeoutMs));
      return;
    }
    this.endpoint = new SimulatedEndpoint(region, host, false);
    Object.assign(this.endpoint, { timeoutMs, hasWorkers: false });
    this.endpoint.start();
    this.keyClient = createEndpointKeyClient(this.endpoint, firstReadIndex);
    this.proc = this.endpoint.proc;
  }

  /**
   * Makes an endpoint cache the table's definition, so that only the behaviour's calls need a
   * leader.
   */
  async prepare(): Promise<void> {
    await this.endpoint?.context.tables.find(directedTable.TableName);
  }

  isRefusedBy(node: string): boolean {
    return this.#admittedNodes?.has(node) === false;
  }

  /**
   * Lets one attempt reach this node. If `shouldIntercept`, the request is stored in
   * `redeliverByNode` instead of being delivered.
   */
  admitTo(node: string, shouldIntercept = false): void {
    this.#admittedNodes = new Set([node]);
    this.#shouldIntercept = shouldIntercept;
  }

  /**
   * Closes the client's side of its connections only, so that the nodes still accept delayed
   * duplicates.
   */
  disconnect(): void {
    const { region, host } = this.#options;
    this.#admittedNodes = new Set();
    this.losesResponse = false;
    this.#hasAbandonedRequest ||= this.#isAwaitingResponse;
    for (const node of region.hosts)
      this.#heldFrameReleasers.push(region.network.closeAndHoldFrames(host, node));
  }

  /** Removes all restrictions, making this an ordinary client. */
  release(): void {
    this.#admittedNodes = undefined;
    this.#shouldIntercept = false;
    this.proc.synchronizeWallClock();
    for (const releaseHeldFrames of this.#heldFrameReleasers.splice(0)) releaseHeldFrames();
  }

  onRequestArrived({ to, link, frame, deliver }: Arrival): void {
    const isHello = !this.#linksWithHandshake.has(link);
    this.#linksWithHandshake.add(link);
    if (isHello || this.#admittedNodes === undefined) return deliver(frame);
    // Requests to group 0 only query the node's clock.
    if (readRequest(new ByteReader(frame)).group === 0) return deliver(frame);
    this.requestCount += 1;
    this.#isAwaitingResponse = true;
    this.redeliverByNode.set(to, () => deliver(frame));
    if (this.#shouldIntercept) this.disconnect();
    else deliver(frame);
  }

  onResponseArrived({ from, frame, deliver }: Arrival): void {
    if (this.#admittedNodes === undefined) return deliver(frame);
    // A node answers a clock query with this status, so the request itself is still open.
    if (readResponse(new ByteReader(frame)).status === 'noGroup') return deliver(frame);
    if (this.losesResponse) return;
    deliver(frame);
    this.#isAwaitingResponse = false;
    // TCP does not repeat a request that was answered, and the client relies on that.
    if (!this.#hasAbandonedRequest) this.redeliverByNode.delete(from);
    this.#options.region.events.schedule(1, () => this.disconnect());
  }
}
