/**
 * Runs a game day: sends traffic to a region of real processes, powers parts of it off in rounds,
 * and then verifies all stored data.
 *
 * Invariants:
 * - However the run ends, it leaves no process or mount behind.
 * - It passes only if every check was completed.
 */
import { join } from 'node:path';
import { realClock, wallMs } from '../../platform/clock.ts';
import { splitTable } from '../control/splits/splitTable.ts';
import { ForeignFolder, regionFile } from '../local/devLayout.ts';
import { PortInUse } from '../region/portCheck.ts';
import { BadConfig } from '../region/regionConfig.ts';
import { operatorKeys } from '../region/regionKeys.ts';
import { SeededRandom } from './seededRandom.ts';
import { createEndpointClient } from './endpointCalls.ts';
import { Findings } from './findings.ts';
import { logName, Machines } from './machines.ts';
import type { MachinesOptions } from './machines.ts';
import { chooseOutage } from './outages.ts';
import type { Outage } from './outages.ts';
import { OwnDisks } from './ownDisks.ts';
import { splitKeyHash } from './registers.ts';
import type { HistorySink } from './registers.ts';
import { roundLine } from './report.ts';
import type { Report, Round } from './report.ts';
import { fetchRegionStatus, whyNotReady } from './readiness.ts';
import { Tally } from './tally.ts';
import { Traffic } from './traffic.ts';
import { verify } from './verification.ts';
import type { TableRules, VerificationOptions } from './verification.ts';
import { Stuck, Waiter } from './waiter.ts';

export interface Recording {
  /** The folder in which the nodes record their steps. */
  readonly folder: string;
  readonly history: HistorySink;
}

export interface GamedayOptions extends Omit<MachinesOptions, 'disks' | 'findings' | 'record'> {
  /** Only a new region can be recorded. */
  readonly recording?: Recording | undefined;
  readonly rounds: number;
  /** No round starts later than this after the traffic began. */
  readonly limitMs: number;
  readonly seed: number;
  readonly clients: number;
  /** Whether each node of a new region gets its own file system; see ownDisks.ts. */
  readonly hasOwnDisks: boolean;
  /** The timeout of every wait for the region to recover. */
  readonly waitTimeoutMs: number;
  readonly rules: TableRules;
  readonly progress: (line: string) => void;
}

/**
 * The minimum number of acknowledged writes between two power-offs, so that none hits an idle
 * region.
 */
const writesBetweenOutages = 10;
/** If this many failovers leave no write with an unknown outcome, the report says so. */
const failoversMax = 5;

class GamedayRun {
  readonly #options: GamedayOptions;
  readonly #context: VerificationOptions;
  readonly #rounds: Round[] = [];
  readonly #beganAt = new Date(wallMs()).toISOString();
  #tally = new Tally(realClock);

  constructor(options: GamedayOptions, context: VerificationOptions) {
    this.#options = options;
    this.#context = context;
  }

  async run(): Promise<Report> {
    const { progress, signal } = this.#options;
    const { traffic, region, waiter } = this.#context;
    try {
      await waiter.until(() =>
        whyNotReady(
          this.#context,
          region.nodes.map(({ id }) => id),
        ),
      );
      await traffic.prepare();
      traffic.start((this.#tally = new Tally(realClock)));
      await this.#runRounds();
      progress(
        'waiting for the region to settle, then scrubbing it, stopping it and verifying its data',
      );
      await traffic.stop();
      return this.#report('passed', { stored: await verify(this.#context) });
    } catch (error) {
      if (signal.aborted) return this.#report('interrupted');
      if (error instanceof Stuck) return this.#report('stuck', { why: error.message });
      throw error;
    }
  }

  async #runRounds(): Promise<void> {
    const { rounds, limitMs, seed, progress } = this.#options;
    const { region, findings } = this.#context;
    const random = new SeededRandom(seed, 'outages');
    await this.#waitForWrites();
    await this.#splitRegisters();
    for (let number = 1; number <= rounds && this.#tally.nowMs < limitMs; number += 1) {
      const round = await this.#runRound(number, chooseOutage(number, region.nodes, random));
      this.#rounds.push(round);
      const failureNote = findings.failed === 0 ? '' : `; ${findings.failed} FAILED CHECKS so far`;
      progress(roundLine(round, rounds) + failureNote);
    }
  }

  /**
   * Splits the table of the registers workload, which exists only in a recorded run. Tables take
   * many rounds to outgrow a partition, but every recording should include a split.
   */
  async #splitRegisters(): Promise<void> {
    const { traffic, waiter } = this.#context;
    const table = traffic.tables.registers;
    if (table === undefined) return;
    const listGroups = async (): Promise<readonly number[]> =>
      (await fetchRegionStatus(this.#context)).groups.map(({ group }) => group);
    const groupsBefore = await listGroups();
    const findChild = async (): Promise<number | undefined> =>
      (await listGroups()).find((group) => !groupsBefore.includes(group));
    await waiter.until(() =>
      splitTable(this.#context, table, splitKeyHash).then(
        () => undefined,
        // A split whose response was lost cannot be repeated at the same key hash.
        async ({ message }: Error) =>
          (await findChild()) === undefined ? `${table} has not split: ${message}` : undefined,
      ),
    );
    await this.#waitForWrites();
    await waiter.until(async () =>
      (await findChild()) === undefined ? `the new group of ${table} has not started` : undefined,
    );
    await this.#provokeUnknownOutcomes((await findChild())!);
  }

  /**
   * Powers off the leader of a register's group while writes to it are in flight. A round rarely
   * hits that node at such a moment, and the endpoint resolves most interrupted writes by itself.
   */
  async #provokeUnknownOutcomes(group: number): Promise<void> {
    const { traffic, machines, waiter } = this.#context;
    const isProvoked = (): boolean => traffic.registers!.counts.unknownOutcomes > 0;
    for (let attempt = 0; attempt < failoversMax && !isProvoked(); attempt += 1) {
      let leader = '';
      await waiter.until(async () => {
        const { groups } = await fetchRegionStatus(this.#context);
        leader = groups.find((each) => each.group === group)?.leader ?? '';
        return leader === '' ? `group ${group} has no leader` : undefined;
      });
      await traffic.contendDuring(async () => {
        await machines.powerOff([leader]);
        machines.powerOn([leader]);
      });
      await waiter.until(() => whyNotReady(this.#context, [leader]));
      await this.#waitForWrites();
    }
    // These errors belong to no round.
    this.#tally.takeInterval();
  }

  async #runRound(round: number, { downMs, ...outage }: Outage): Promise<Round> {
    const { machines, waiter } = this.#context;
    const tally = this.#tally;
    const roles = [...outage.nodes, ...(outage.kind === 'region' ? machines.services : [])];
    const [poweredOffMs, writesBefore] = [tally.nowMs, tally.writes];
    await machines.powerOff(roles);
    await waiter.pause(Math.max(0, poweredOffMs + downMs - tally.nowMs));
    const poweredOnMs = tally.nowMs;
    machines.powerOn(roles);
    await waiter.until(() => whyNotReady(this.#context, outage.nodes));
    const readyMs = tally.nowMs;
    await this.#waitForWrites();
    return {
      round,
      ...outage,
      offMs: poweredOffMs,
      onMs: poweredOnMs,
      readyMs,
      writes: tally.writes - writesBefore,
      ...tally.takeInterval(),
    };
  }

  #waitForWrites(): Promise<void> {
    const targetWrites = this.#tally.writes + writesBetweenOutages;
    return this.#context.waiter.until(() => {
      this.#context.traffic.throwIfFailed();
      return this.#tally.writes >= targetWrites ? undefined : 'writes have not resumed';
    });
  }

  #report(verdict: Report['verdict'], details: Pick<Report, 'why' | 'stored'> = {}): Report {
    const { seed, clients, rounds, hasOwnDisks } = this.#options;
    const { findings, region, traffic } = this.#context;
    const { writes, requests, errors, seconds } = this.#tally;
    // The report counts lost writes separately from all other failed checks.
    const lost = findings.results.find(({ check }) => check === 'lost')?.failed ?? 0;
    // Clone the report, so that requests that finish later cannot change it.
    return structuredClone({
      verdict: findings.failed > 0 ? 'failed' : verdict,
      lost,
      violations: findings.failed - lost,
      seed,
      beganAt: this.#beganAt,
      region: region.region,
      hosts: region.nodes.map(({ id, zone, rack, role }) => ({ id, zone, rack, role })),
      powerOff: hasOwnDisks ? 'disks' : 'kill',
      roundsAsked: rounds,
      rounds: this.#rounds,
      traffic: {
        clients,
        tables: Object.values(traffic.tables),
        writes,
        requests,
        errors,
        seconds,
        ...(traffic.registers && { registers: traffic.registers.counts }),
      },
      checks: findings.results,
      ...details,
    });
  }
}

async function runOnMachines(
  machines: Machines,
  findings: Findings,
  options: GamedayOptions,
): Promise<Report> {
  const { folder, seed, clients, rules } = options;
  const { region } = machines;
  const finished = new AbortController();
  const signal = AbortSignal.any([options.signal, finished.signal]);
  const waiter = new Waiter(realClock, signal, options.waitTimeoutMs);
  const endpoint = createEndpointClient(machines.endpoint);
  // Abort the pending requests.
  signal.addEventListener('abort', () => void endpoint.close().catch(() => undefined));
  const history = options.recording?.history;
  const traffic = new Traffic({ call: endpoint.call, seed, clients, waiter, findings, history });
  try {
    const keys = operatorKeys(region, regionFile(folder));
    const context = { folder, region, keys, machines, traffic, rules, waiter, findings, signal };
    return await new GamedayRun(options, context).run();
  } finally {
    finished.abort();
  }
}

/** Throws BadConfig or Stuck, because a failed start says nothing about the stored data. */
async function startMachines(options: MachinesOptions): Promise<Machines> {
  try {
    for (const { id } of options.hosts) await options.disks?.create(id);
    return await Machines.start(options);
  } catch (cause) {
    if (cause instanceof BadConfig) throw cause;
    const { message } = cause as Error;
    if (cause instanceof ForeignFolder || cause instanceof PortInUse)
      throw new BadConfig(message, { cause });
    throw new Stuck(`the region did not start: ${message}. See ${join(options.folder, logName)}`, {
      cause,
    });
  }
}

export async function gameday(options: GamedayOptions): Promise<Report> {
  const findings = new Findings();
  const disks = options.hasOwnDisks ? new OwnDisks(options.folder) : undefined;
  let machines: Machines | undefined;
  try {
    machines = await startMachines({
      ...options,
      disks,
      findings,
      record: options.recording?.folder,
    });
    options.progress(
      `${machines.region.nodes.length} nodes are up in ${options.folder}; seed ${options.seed}`,
    );
    return await runOnMachines(machines, findings, options);
  } finally {
    await machines?.close();
    await disks?.close();
  }
}
