/**
 * The endpoints (stateless API servers) of a simulated region, which may be killed at any time, and
 * the client tasks that send requests to them.
 *
 * Invariant: After `stopClients` has been called and all tasks have finished, every endpoint is
 * running.
 */
import type { SeededRandom } from './seededRandom.ts';
import { SimulatedEndpoint } from './simulatedEndpoint.ts';
import type { EndpointResponse } from './simulatedEndpoint.ts';
import type { SimulatedRegion } from './simulatedRegion.ts';

export const retryUs = 200_000;

export interface EndpointsOptions {
  readonly region: SimulatedRegion;
  readonly random: SeededRandom;
  readonly hosts: readonly string[];
  /**
   * Whether each table gets replication groups of its own, instead of sharing those in the config.
   */
  readonly hasDedicatedGroups: boolean;
}

export class Endpoints {
  readonly all: readonly SimulatedEndpoint[];
  /** The number of tasks started by `run` that have not finished. */
  running = 0;
  /** Once this is set, clients start no more calls. */
  areClientsStopped = false;
  readonly #options: EndpointsOptions;
  readonly #idlers = new Set<() => void>();
  #failure: string | undefined;

  constructor(options: EndpointsOptions) {
    this.#options = options;
    this.all = options.hosts.map(
      (host) => new SimulatedEndpoint(options.region, host, options.hasDedicatedGroups),
    );
  }

  get failure(): string | undefined {
    return this.#failure ?? this.all.find(({ failure }) => failure !== undefined)?.failure;
  }

  fail(why: string): void {
    this.#failure ??= why;
  }

  start(): void {
    if (this.#options.hasDedicatedGroups)
      for (const control of this.#options.region.controls) control.startPlacement();
    for (const endpoint of this.all) endpoint.start();
  }

  stopClients(): void {
    this.areClientsStopped = true;
    for (const wake of this.#idlers) wake();
  }

  run(work: () => Promise<void>): void {
    this.running += 1;
    void work().then(() => (this.running -= 1));
  }

  wait(us: number): Promise<void> {
    return new Promise((resolve) => this.#options.region.events.schedule(us, resolve));
  }

  /** Like `wait`, but ends when the clients are stopped, since an idle region is costly to simulate. */
  idle(us: number): Promise<void> {
    if (this.areClientsStopped) return Promise.resolve();
    return new Promise((resolve) => {
      const wake = (): void => {
        this.#idlers.delete(wake);
        resolve();
      };
      this.#idlers.add(wake);
      this.#options.region.events.schedule(us, wake);
    });
  }

  /** Repeatedly kills and restarts most of the endpoints. `meanUptimeUs` is the mean uptime. */
  killRepeatedly(meanUptimeUs: number): void {
    for (const endpoint of this.all)
      if (!this.#options.random.chance(0.3))
        this.run(() => this.#killRepeatedly(endpoint, meanUptimeUs));
  }

  async #killRepeatedly(endpoint: SimulatedEndpoint, meanUptimeUs: number): Promise<void> {
    const { random } = this.#options;
    while (!this.areClientsStopped) {
      await this.idle(random.exponential(meanUptimeUs));
      if (this.areClientsStopped) return;
      endpoint.kill();
      await this.idle(random.exponential(meanUptimeUs / 5));
      endpoint.start();
    }
  }

  ask(operation: string, request: object): Promise<EndpointResponse> {
    return this.#options.random.pick(this.all).ask(operation, request);
  }

  /**
   * Retries a request until it succeeds, or fails with the error `alreadyDoneError`, which means that an
   * earlier attempt succeeded. It is sent to the endpoint `at`, or else to random ones.
   */
  async askUntilDone(
    operation: string,
    request: object,
    {
      alreadyDoneError,
      at,
    }: { readonly alreadyDoneError?: string; readonly at?: SimulatedEndpoint } = {},
  ): Promise<EndpointResponse['json']> {
    for (;;) {
      const { error, json } = await (at ?? this).ask(operation, request);
      if (error === undefined || error === alreadyDoneError) return json;
      this.expectTransient(operation, error, json);
      await this.wait(retryUs);
    }
  }

  /**
   * Records a failure unless the error is one that faults are expected to cause. `gone` means that
   * the endpoint sent no response.
   */
  expectTransient(operation: string, error: string, json: EndpointResponse['json']): void {
    if (['gone', 'InternalServerError', 'ServiceUnavailable'].includes(error)) return;
    this.fail(`${operation} returned the unexpected error ${error}: ${String(json['message'])}`);
  }
}
