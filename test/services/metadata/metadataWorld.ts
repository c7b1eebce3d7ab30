/** A simulated cluster of storage nodes, metadata service instances and routers. */
import { RouteServer } from '../../../src/services/metadata/routeServer.ts';
import { RouteNews } from '../../../src/services/node/routeNews.ts';
import type { Told } from '../../../src/services/node/routeNews.ts';
import { Router } from '../../../src/services/router/router.ts';
import type { Range } from '../../../src/protocol/split.ts';
import { Events } from '../../simulation/events.ts';
import { Network } from '../../simulation/network.ts';
import { ProcessLife } from '../../simulation/processLife.ts';
import { SeededRandom } from '../../simulation/seededRandom.ts';

const region = 'r';
/** How many groups a node remembers for reporting after it has stopped leading them. */
export const leftMax = 100;
export const table = 't'.repeat(16);

export const whole: Range = { table, group: 0, from: '', until: null, generation: 1, child: null };

/** Builds the leader's replica of a group that is not listed in the config. */
export const led = (group: number, range: Partial<Range> = {}, round = 1): Told => ({
  group,
  lasting: { phase: 'leader', ballot: { epoch: 1, round, replica: 'n' } },
  calls: { range: { ...whole, group, ...range } },
});

export class MetadataWorld {
  readonly events = new Events();
  readonly #random = new SeededRandom(1);
  readonly #network = new Network(this.events, this.#random, {
    delayUs: 100,
    jitterUs: 50,
    lost: 0,
  });
  readonly instances = ['m1', 'm2'].map((host) => ({ host, port: 1 }));

  life(host: string): ProcessLife {
    return new ProcessLife(host, this.events, this.#random, { rate: 1, stoodStillUs: 0, setUs: 0 });
  }

  /** Starts an instance, and returns its server and a function that stops it. */
  async serve(
    instance: number,
  ): Promise<{ readonly server: RouteServer; readonly end: () => void }> {
    const address = this.instances[instance]!;
    const life = this.life(address.host);
    const server = new RouteServer({ region, address, wire: this.#network.wireOf(life) });
    await server.start();
    return { server, end: () => life.end(true) };
  }

  tell(node: string, replicas: ReadonlyMap<number, Told>): RouteNews {
    const life = this.life(node);
    const wire = this.#network.wireOf(life);
    return new RouteNews({
      instances: this.instances,
      region,
      node,
      replicas,
      wire,
      clock: life.clock,
      leftMax,
    });
  }

  router(): Router {
    const life = this.life('e1');
    const wire = this.#network.wireOf(life);
    return new Router({ instances: this.instances, region, wire, clock: life.clock });
  }

  /** Resets the host's links and drops its traffic, until the returned function is called. */
  cutOff(host: string): () => void {
    const heals = this.instances.flatMap((to) => [
      this.#network.cut(host, to.host),
      this.#network.cut(to.host, host),
    ]);
    this.#network.reset(host);
    return () => heals.forEach((heal) => heal());
  }

  goOn(ms: number): Promise<void> {
    return this.events.until(this.events.nowUs + ms * 1_000);
  }
}
