/** A simulated cluster of storage nodes, metadata service instances and routers. */
import { RouteServer } from '../../../../src/services/metadata/routeServer.ts';
import { RoutePublisher } from '../../../../src/services/node/routePublisher.ts';
import type { RoutedReplica } from '../../../../src/services/node/routePublisher.ts';
import { Router } from '../../../../src/services/router/router.ts';
import type { Range } from '../../../../src/protocol/split.ts';
import { EventQueue } from '../../../simulation/events.ts';
import { Network } from '../../../simulation/network.ts';
import { SimulatedProcess } from '../../../simulation/simulatedProcess.ts';
import { SeededRandom } from '../../../simulation/seededRandom.ts';

const region = 'r';
/** How many groups a node remembers for reporting after it has stopped leading them. */
export const formerGroupsMax = 100;
export const table = 't'.repeat(16);

export const fullRange: Range = {
  table,
  group: 0,
  from: '',
  until: null,
  generation: 1,
  child: null,
};

/**
 * Builds the leader's replica of a table's partition, with only the fields that route publishing
 * reads.
 */
export const leaderReplica = (
  group: number,
  range: Partial<Range> = {},
  round = 1,
): RoutedReplica => ({
  group,
  stateWithoutLeases: { phase: 'leader', ballot: { epoch: 1, round, replica: 'n' } },
  calls: { range: { ...fullRange, group, ...range } },
});

export class MetadataCluster {
  readonly events = new EventQueue();
  readonly #random = new SeededRandom(1);
  readonly #network = new Network(this.events, this.#random, {
    delayUs: 100,
    jitterUs: 50,
    lost: 0,
  });
  readonly instances = ['m1', 'm2'].map((host) => ({ host, port: 1 }));

  newProcess(host: string): SimulatedProcess {
    return new SimulatedProcess(host, this.events, this.#random, {
      rate: 1,
      monotonicLagUs: 0,
      wallOffsetUs: 0,
    });
  }

  /** Starts an instance, and returns its server and a function that stops it. */
  async startServer(
    instance: number,
  ): Promise<{ readonly server: RouteServer; readonly stop: () => void }> {
    const address = this.instances[instance]!;
    const simulatedProcess = this.newProcess(address.host);
    const server = new RouteServer({
      region,
      address,
      wire: this.#network.wireOf(simulatedProcess),
    });
    await server.start();
    return { server, stop: () => simulatedProcess.exit(true) };
  }

  startPublisher(node: string, replicas: ReadonlyMap<number, RoutedReplica>): RoutePublisher {
    const simulatedProcess = this.newProcess(node);
    const wire = this.#network.wireOf(simulatedProcess);
    return new RoutePublisher({
      instances: this.instances,
      region,
      node,
      replicas,
      wire,
      clock: simulatedProcess.clock,
      formerGroupsMax,
    });
  }

  newRouter(): Router {
    const simulatedProcess = this.newProcess('e1');
    const wire = this.#network.wireOf(simulatedProcess);
    return new Router({ instances: this.instances, region, wire, clock: simulatedProcess.clock });
  }

  /** Resets the host's links and drops its traffic, until the returned function is called. */
  cutOff(host: string): () => void {
    const reconnectFunctions = this.instances.flatMap((to) => [
      this.#network.cut(host, to.host),
      this.#network.cut(to.host, host),
    ]);
    this.#network.reset(host);
    return () => reconnectFunctions.forEach((reconnect) => reconnect());
  }

  advance(ms: number): Promise<void> {
    return this.events.until(this.events.nowUs + ms * 1_000);
  }
}
