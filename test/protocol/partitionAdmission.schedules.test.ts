/**
 * Random schedules of src/protocol/partitionAdmission.ts beyond the models' bounds: many partitions
 * on many nodes, with messages lost, repeated and reordered. fast-check prints the failing seed.
 */
import fc from 'fast-check';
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
} from '../../src/protocol/partitionAdmission.ts';
import type {
  ChargeMessage,
  Kind,
  PartitionLimits,
  ReportMessage,
  Request,
  Setup,
  State,
} from '../../src/protocol/partitionAdmission.ts';
import { isLong } from '../tier.ts';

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
  readonly sharedLoad = new Map<string, number>();
  readonly cappedLoad = new Map<string, number>();
  admitted = 0;

  constructor(
    readonly size: number,
    readonly partitions: number,
  ) {
    this.setups = Array.from({ length: size }, (_, n) => {
      const led: Record<string, Setup['led'][string]> = {};
      for (let p = n; p < partitions; p += size) {
        const followers = [(n + 1) % size, (n + 2) % size].map((m) => `n${m}`);
        led[`p${p}`] = { limits, followers, term: 1 };
      }
      const rate = limits.allocatedRate.write * partitions;
      return {
        ...setup,
        self: `n${n}`,
        led,
        nodeRate: readAndWrite(rate),
        nodeCap: readAndWrite(25),
      };
    });
    this.nodes = this.setups.map((nodeSetup) => init(nodeSetup));
  }

  private applyStep(n: number, step: { state: State } | undefined): void {
    if (step) this.nodes[n] = step.state;
  }

  private recordAdmission(request: Request): void {
    const key = `${request.partition}/${request.kind}`;
    this.sharedLoad.set(key, (this.sharedLoad.get(key) ?? 0) + request.cost);
    this.cappedLoad.set(key, (this.cappedLoad.get(key) ?? 0) + request.cost);
    this.admitted += 1;
  }

  request(p: number, kind: Kind, cost: number): void {
    const n = p % this.size;
    const nodeSetup = this.setups[n] as Setup;
    this.applyStep(n, refill(this.nodes[n] as State, nodeSetup));
    const state = this.nodes[n] as State;
    const request: Request = { partition: `p${p}`, kind, cost };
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
        if (output.outcome !== 'throttled') this.recordAdmission(request);
      }
    }
    this.applyStep(n, step);
  }

  /** Delivers any message that was sent. It stays in the network, so it may be delivered again. */
  deliver(pick: number): void {
    const sent = this.charges[pick % Math.max(1, this.charges.length)];
    if (!sent) return;
    this.applyStep(sent.to, refill(this.nodes[sent.to] as State, this.setups[sent.to] as Setup));
    this.applyStep(sent.to, charge(this.nodes[sent.to] as State, sent.message));
  }

  collect(p: number, pick: number): void {
    const n = p % this.size;
    const m = (n + 1 + (pick % 2)) % this.size;
    this.applyStep(m, refill(this.nodes[m] as State, this.setups[m] as Setup));
    const partition = { partition: `p${p}`, term: 1 };
    const sent = report(this.nodes[m] as State, partition, this.setups[m] as Setup);
    if (!sent) throw new Error('Report should be enabled after a refill');
    this.nodes[m] = sent.state;
    this.reports.push({ to: n, message: sent.message });
    const delivered = this.reports[
      (pick * 7 + p) % this.reports.length
    ] as (typeof this.reports)[0];
    this.applyStep(delivered.to, collect(this.nodes[delivered.to] as State, delivered.message));
  }

  advance(elapsed: number): void {
    for (const [n, nodeSetup] of this.setups.entries()) {
      this.applyStep(n, refill(this.nodes[n] as State, nodeSetup));
      this.applyStep(n, advance(this.nodes[n] as State, { elapsed }, nodeSetup));
    }
    const leak = (load: Map<string, number>, rate: number) => {
      for (const [key, value] of load) load.set(key, Math.max(0, value - rate * elapsed));
    };
    leak(this.sharedLoad, limits.allocatedRate.write);
    leak(this.cappedLoad, limits.ceilingRate.write);
  }

  check(): void {
    for (const [n, nodeSetup] of this.setups.entries()) {
      for (const [name, invariant] of Object.entries(invariants)) {
        if (!invariant(this.nodes[n] as State, nodeSetup)) throw new Error(`${name} at n${n}`);
      }
    }
    const share = limits.allocatedCap.write + limits.burstCap.write;
    for (const load of this.sharedLoad.values()) {
      if (load > share) throw new Error('ShareWindowInv');
    }
    for (const load of this.cappedLoad.values()) {
      if (load > limits.ceilingCap.write) throw new Error('CapWindowInv');
    }
  }
}

type Move = readonly [kind: number, p: number, cost: number, pick: number];
const moves = fc.array(
  fc.tuple(fc.nat(19), fc.nat(11), fc.integer({ min: 1, max: 10 }), fc.nat(1000)),
  { minLength: 10, maxLength: 60, size: 'max' },
);

function run(cluster: Cluster, [kind, anyPartition, cost, pick]: Move): void {
  const p = anyPartition % cluster.partitions;
  if (kind < 9) cluster.request(p, 'write', cost);
  else if (kind < 12) cluster.request(p, 'read', cost);
  else if (kind < 15) cluster.deliver(pick);
  else if (kind < 18) cluster.collect(p, pick);
  else cluster.advance(1 + (pick % 3));
}

describe('Random schedules beyond the models', () => {
  it('preserve every invariant with 12 partitions on 5 nodes, and lost, repeated and reordered messages', () => {
    let admitted = 0;
    fc.assert(
      fc.property(moves, (schedule) => {
        const cluster = new Cluster(5, 12);
        for (const move of schedule) {
          run(cluster, move);
          cluster.check();
        }
        admitted += cluster.admitted;
      }),
      isLong ? { numRuns: 3000 } : { numRuns: 800, seed: 1 },
    );
    expect(admitted).toBeGreaterThan(10_000);
  });

  it('charge a follower exactly the highest total that it received, despite loss and duplication', () => {
    fc.assert(
      fc.property(fc.array(fc.nat(9), { maxLength: 30, size: 'max' }), (picks) => {
        const totals = [3, 5, 9, 14, 20, 21, 30, 33, 40, 41];
        const start = init({ ...setup, self: 'n2', led: {} });
        let state: State = start;
        for (const pick of picks) {
          const total = totals[pick] ?? 0;
          const message: ChargeMessage = { type: 'Charge', partition: 'p', term: 1, total };
          state = charge(state, message)?.state ?? state;
        }
        const highestTotal = Math.max(0, ...picks.map((pick) => totals[pick] ?? 0));
        expect(start.node.write - state.node.write).toBe(highestTotal);
      }),
      { numRuns: 2000 },
    );
  });
});
