/**
 * The endpoints of a simulated region, which may be killed at any time, and the client tasks that
 * send requests to them.
 *
 * Invariant: After `end` has been called and all tasks have finished, every endpoint is running.
 */
import type { SeededRandom } from './seededRandom.ts';
import { SimulatedEndpoint } from './simulatedEndpoint.ts';
import type { Answered } from './simulatedEndpoint.ts';
import type { SimulatedRegion } from './simulatedRegion.ts';

export const retryUs = 200_000;

export interface EndpointsOptions {
  readonly region: SimulatedRegion;
  readonly random: SeededRandom;
  readonly hosts: readonly string[];
  /** Whether tables get dedicated groups. */
  readonly places: boolean;
}

export class Endpoints {
  readonly all: readonly SimulatedEndpoint[];
  /** The number of tasks started by `run` that have not finished. */
  running = 0;
  /** Once this is set, clients start no more calls. */
  isEnded = false;
  readonly #o: EndpointsOptions;
  #wrong: string | undefined;

  constructor(o: EndpointsOptions) {
    this.#o = o;
    this.all = o.hosts.map((host) => new SimulatedEndpoint(o.region, host, o.places));
  }

  get wrong(): string | undefined {
    return this.#wrong ?? this.all.find(({ wrong }) => wrong !== undefined)?.wrong;
  }

  fail(why: string): void {
    this.#wrong ??= why;
  }

  begin(): void {
    if (this.#o.places) for (const control of this.#o.region.controls) control.place();
    for (const endpoint of this.all) endpoint.start();
  }

  end(): void {
    this.isEnded = true;
  }

  run(work: () => Promise<void>): void {
    this.running += 1;
    void work().then(() => (this.running -= 1));
  }

  wait(us: number): Promise<void> {
    return new Promise((done) => this.#o.region.events.in(us, done));
  }

  /** Repeatedly kills and restarts most of the endpoints. `lifeUs` is the mean uptime. */
  endNowAndThen(lifeUs: number): void {
    for (const endpoint of this.all)
      if (!this.#o.random.chance(0.3)) this.run(() => this.#endNowAndThen(endpoint, lifeUs));
  }

  async #endNowAndThen(endpoint: SimulatedEndpoint, lifeUs: number): Promise<void> {
    const { random } = this.#o;
    while (!this.isEnded) {
      await this.wait(random.around(lifeUs));
      if (this.isEnded) return;
      endpoint.kill();
      await this.wait(random.around(lifeUs / 5));
      endpoint.start();
    }
  }

  ask(operation: string, request: object): Promise<Answered> {
    return this.#o.random.pick(this.all).ask(operation, request);
  }

  /**
   * Retries a request until it succeeds, or fails with the error `already`, which means that an
   * earlier attempt succeeded. It is sent to the endpoint `at`, or else to random ones.
   */
  async insist(
    operation: string,
    request: object,
    { already, at }: { readonly already?: string; readonly at?: SimulatedEndpoint } = {},
  ): Promise<Answered['json']> {
    for (;;) {
      const { error, json } = await (at ?? this).ask(operation, request);
      if (error === undefined || error === already) return json;
      this.expect(operation, error, json);
      await this.wait(retryUs);
    }
  }

  /** Records a failure unless the error is one that faults are expected to cause. */
  expect(operation: string, error: string, json: Answered['json']): void {
    if (['gone', 'InternalServerError', 'ServiceUnavailable'].includes(error)) return;
    this.fail(`${operation} is answered by ${error}: ${String(json['message'])}`);
  }
}
