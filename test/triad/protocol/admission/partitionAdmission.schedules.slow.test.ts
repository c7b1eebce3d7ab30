/**
 * Random schedules of src/protocol/admission/partitionAdmission.ts beyond the models' bounds: many partitions
 * on many nodes, with messages lost, repeated and reordered. fast-check prints the failing seed.
 *
 * Each partition has token buckets for its allocated share, its burst savings and its ceiling (a
 * hard limit). A leader sends its followers the running total of its writes (a charge), and they
 * report the tokens left on their nodes. `led` lists the partitions that a node leads.
 */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  admitAllocated,
  admitBurst,
  advance,
  charge,
  collect,
  init,
  invariants,
  refill,
  report,
  throttle,
} from '../../../../src/protocol/admission/partitionAdmission.ts';
import type {
  ChargeMessage,
  Kind,
  PartitionLimits,
  ReportMessage,
  Request,
  Setup,
  State,
} from '../../../../src/protocol/admission/partitionAdmission.ts';
import { isLong } from '../../../tier.ts';

const readAndWrite = (tokens: number) => ({ read: tokens, write: tokens });
const limits: PartitionLimits = {
  allocatedCap: readAndWrite(10),
  allocatedRate: readAndWrite(5),
  burstCap: readAndWrite(20),
  ceilingCap: readAndWrite(18),
  ceilingRate: readAndWrite(8),
};
const setup: Setup = {
  self: 'n1',
  nodeCap: readAndWrite(30),
  nodeRate: readAndWrite(10),
  lagMax: 4,
  firstReport: 0,
  led: { p: { limits, followers: ['n2', 'n3'], term: 1 } },
};
/**
 * A cluster larger than the models: its nodes, its network, and the measured load of each
 * partition.
 */
class Cluster {
  readonly setups: Setup[];
  readonly nodes: State[];
  readonly charges: { to: number; message: ChargeMessage }[] = [];
  readonly reports: { to: number; message: ReportMessage }[] = [];
  readonly loadAboveAllocatedRate = new Map<string, number>();
  readonly loadAboveCeilingRate = new Map<string, number>();
  admittedCount = 0;

  constructor(
    readonly nodeCount: number,
    readonly partitionCount: number,
  ) {
    this.setups = Array.from({ length: nodeCount }, (_, nodeIndex) => {
      const led: Record<string, Setup['led'][string]> = {};
      for (
        let partitionIndex = nodeIndex;
        partitionIndex < partitionCount;
        partitionIndex += nodeCount
      ) {
        const followers = [(nodeIndex + 1) % nodeCount, (nodeIndex + 2) % nodeCount].map(
          (followerIndex) => `n${followerIndex}`,
        );
        led[`p${partitionIndex}`] = { limits, followers, term: 1 };
      }
      const rate = limits.allocatedRate.write * partitionCount;
      return {
        ...setup,
        self: `n${nodeIndex}`,
        led,
        nodeRate: readAndWrite(rate),
        nodeCap: readAndWrite(25),
      };
    });
    this.nodes = this.setups.map((nodeSetup) => init(nodeSetup));
  }

  #applyStep(nodeIndex: number, step: { state: State } | undefined): void {
    if (step) this.nodes[nodeIndex] = step.state;
  }

  #recordAdmission(request: Request): void {
    const key = `${request.partition}/${request.kind}`;
    this.loadAboveAllocatedRate.set(
      key,
      (this.loadAboveAllocatedRate.get(key) ?? 0) + request.cost,
    );
    this.loadAboveCeilingRate.set(key, (this.loadAboveCeilingRate.get(key) ?? 0) + request.cost);
    this.admittedCount += 1;
  }

  request(partitionIndex: number, kind: Kind, cost: number): void {
    const nodeIndex = partitionIndex % this.nodeCount;
    const nodeSetup = this.setups[nodeIndex] as Setup;
    this.#applyStep(nodeIndex, refill(this.nodes[nodeIndex] as State, nodeSetup));
    const state = this.nodes[nodeIndex] as State;
    const request: Request = { partition: `p${partitionIndex}`, kind, cost };
    const steps = [admitAllocated, admitBurst, throttle]
      .map((action) => action(state, request, nodeSetup))
      .filter((step) => step !== undefined);
    expect(steps.length, 'exactly one outcome').toBe(1);
    const step = steps[0] as NonNullable<(typeof steps)[0]>;
    const hadTokens = (state.allocated[request.partition]?.[kind] ?? 0) >= cost;
    for (const output of step.outputs) {
      if (output.kind === 'send') {
        this.charges.push({ to: Number(output.to.slice(1)), message: output.message });
      } else {
        if (hadTokens) expect(output.outcome, 'IsolationInv').toBe('allocated');
        if (output.outcome !== 'throttled') this.#recordAdmission(request);
      }
    }
    this.#applyStep(nodeIndex, step);
  }

  /** Delivers any message that was sent. It stays in the network, so it may be delivered again. */
  deliver(randomNumber: number): void {
    const sent = this.charges[randomNumber % Math.max(1, this.charges.length)];
    if (!sent) return;
    this.#applyStep(sent.to, refill(this.nodes[sent.to] as State, this.setups[sent.to] as Setup));
    this.#applyStep(sent.to, charge(this.nodes[sent.to] as State, sent.message));
  }

  // Makes one follower of a partition send a report, and delivers any report sent so far.
  collect(partitionIndex: number, randomNumber: number): void {
    const nodeIndex = partitionIndex % this.nodeCount;
    const followerIndex = (nodeIndex + 1 + (randomNumber % 2)) % this.nodeCount;
    this.#applyStep(
      followerIndex,
      refill(this.nodes[followerIndex] as State, this.setups[followerIndex] as Setup),
    );
    const partition = { partition: `p${partitionIndex}`, term: 1 };
    const sent = report(
      this.nodes[followerIndex] as State,
      partition,
      this.setups[followerIndex] as Setup,
    );
    if (!sent) throw new Error('Report should be enabled after a refill');
    this.nodes[followerIndex] = sent.state;
    this.reports.push({ to: nodeIndex, message: sent.message });
    const delivered = this.reports[
      (randomNumber * 7 + partitionIndex) % this.reports.length
    ] as (typeof this.reports)[0];
    this.#applyStep(delivered.to, collect(this.nodes[delivered.to] as State, delivered.message));
  }

  advance(elapsed: number): void {
    for (const [nodeIndex, nodeSetup] of this.setups.entries()) {
      this.#applyStep(nodeIndex, refill(this.nodes[nodeIndex] as State, nodeSetup));
      this.#applyStep(nodeIndex, advance(this.nodes[nodeIndex] as State, { elapsed }, nodeSetup));
    }
    const leak = (load: Map<string, number>, rate: number) => {
      for (const [key, value] of load) load.set(key, Math.max(0, value - rate * elapsed));
    };
    leak(this.loadAboveAllocatedRate, limits.allocatedRate.write);
    leak(this.loadAboveCeilingRate, limits.ceilingRate.write);
  }

  check(): void {
    for (const [nodeIndex, nodeSetup] of this.setups.entries()) {
      for (const [name, invariant] of Object.entries(invariants)) {
        if (!invariant(this.nodes[nodeIndex] as State, nodeSetup))
          throw new Error(`${name} at n${nodeIndex}`);
      }
    }
    const allocatedPlusBurstCap = limits.allocatedCap.write + limits.burstCap.write;
    for (const load of this.loadAboveAllocatedRate.values()) {
      if (load > allocatedPlusBurstCap) throw new Error('ShareWindowInv');
    }
    for (const load of this.loadAboveCeilingRate.values()) {
      if (load > limits.ceilingCap.write) throw new Error('CapWindowInv');
    }
  }
}

/** One step of a schedule. `actionRoll`, from 0 to 19, selects the action. */
type Move = readonly [actionRoll: number, partition: number, cost: number, randomNumber: number];
const moves = fc.array(
  fc.tuple(fc.nat(19), fc.nat(11), fc.integer({ min: 1, max: 10 }), fc.nat(1000)),
  { minLength: 10, maxLength: 60, size: 'max' },
);

function applyMove(cluster: Cluster, [actionRoll, anyPartition, cost, randomNumber]: Move): void {
  const partitionIndex = anyPartition % cluster.partitionCount;
  if (actionRoll < 9) cluster.request(partitionIndex, 'write', cost);
  else if (actionRoll < 12) cluster.request(partitionIndex, 'read', cost);
  else if (actionRoll < 15) cluster.deliver(randomNumber);
  else if (actionRoll < 18) cluster.collect(partitionIndex, randomNumber);
  else cluster.advance(1 + (randomNumber % 3));
}

describe('Random schedules beyond the models', () => {
  it('preserve every invariant with 12 partitions on 5 nodes, and lost, repeated and reordered messages', async () => {
    let admittedCount = 0;
    await fc.assert(
      fc.property(moves, (schedule) => {
        const cluster = new Cluster(5, 12);
        for (const move of schedule) {
          applyMove(cluster, move);
          cluster.check();
        }
        admittedCount += cluster.admittedCount;
      }),
      isLong ? { numRuns: 3000 } : { numRuns: 800, seed: 1 },
    );
    expect(admittedCount).toBeGreaterThan(10_000);
  });

  it('charge a follower exactly the highest total that it received, despite loss and duplication', async () => {
    await fc.assert(
      fc.property(fc.array(fc.nat(9), { maxLength: 30, size: 'max' }), (picks) => {
        const totals = [3, 5, 9, 14, 20, 21, 30, 33, 40, 41];
        const start = init({ ...setup, self: 'n2', led: {} });
        let state: State = start;
        for (const randomNumber of picks) {
          const total = totals[randomNumber] ?? 0;
          const message: ChargeMessage = { type: 'Charge', partition: 'p', term: 1, total };
          state = charge(state, message)?.state ?? state;
        }
        const highestTotal = Math.max(0, ...picks.map((randomNumber) => totals[randomNumber] ?? 0));
        expect(start.node.write - state.node.write).toBe(highestTotal);
      }),
      { numRuns: isLong ? 2000 : 500 },
    );
  });
});
