/**
 * Runs a game day: sends traffic to a region of real processes, powers parts of it off in rounds,
 * and then verifies all stored data.
 *
 * Invariants:
 * - However the run ends, it leaves no process or mount behind.
 * - It passes only if every check was completed.
 */
import { join } from 'node:path';
import { realClock, wallMs } from '../../world/clock.ts';
import { splitTable } from '../control/splitTable.ts';
import { ForeignFolder, regionFile } from '../local/devLayout.ts';
import { PortInUse } from '../region/portsFree.ts';
import { BadConfig } from '../region/regionConfig.ts';
import { operatorKeys } from '../region/regionKeys.ts';
import { Dice } from './dice.ts';
import { endpointCalls } from './endpointCalls.ts';
import { Findings } from './findings.ts';
import { logName, Machines } from './machines.ts';
import type { MachinesOptions } from './machines.ts';
import { outageOf } from './outages.ts';
import type { Outage } from './outages.ts';
import { OwnDisks } from './ownDisks.ts';
import { splitPlace } from './registers.ts';
import type { HistorySink } from './registers.ts';
import { roundLine } from './report.ts';
import type { Report, Round } from './report.ts';
import { statusOf, unready } from './standing.ts';
import { Tally } from './tally.ts';
import { Traffic } from './traffic.ts';
import { verify } from './verification.ts';
import type { TableRules, VerificationOptions } from './verification.ts';
import { Stuck, Waiting } from './waiting.ts';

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
  readonly patienceMs: number;
  readonly rules: TableRules;
  readonly progress: (line: string) => void;
}

/**
 * The minimum number of acknowledged writes between two power-offs, so that none hits an idle
 * region.
 */
const writesBetween = 10;

class Day {
  readonly #o: GamedayOptions;
  readonly #parts: VerificationOptions;
  readonly #rounds: Round[] = [];
  readonly #beganAt = new Date(wallMs()).toISOString();
  #tally = new Tally(realClock);

  constructor(o: GamedayOptions, parts: VerificationOptions) {
    this.#o = o;
    this.#parts = parts;
  }

  async play(): Promise<Report> {
    const { progress, signal } = this.#o;
    const { traffic, region, waiter } = this.#parts;
    try {
      await waiter.until(() =>
        unready(
          this.#parts,
          region.nodes.map(({ id }) => id),
        ),
      );
      await traffic.prepare();
      traffic.start((this.#tally = new Tally(realClock)));
      await this.#playRounds();
      progress(
        'waiting for the region to settle, then scrubbing it, stopping it and verifying its data',
      );
      await traffic.end();
      return this.#report('passed', { stored: await verify(this.#parts) });
    } catch (error) {
      if (signal.aborted) return this.#report('interrupted');
      if (error instanceof Stuck) return this.#report('stuck', { why: error.message });
      throw error;
    }
  }

  async #playRounds(): Promise<void> {
    const { rounds, limitMs, seed, progress } = this.#o;
    const { region, findings } = this.#parts;
    const dice = new Dice(seed, 'outages');
    await this.#written();
    await this.#splitRegisters();
    for (let number = 1; number <= rounds && this.#tally.nowMs < limitMs; number += 1) {
      const round = await this.#round(number, outageOf(number, region.nodes, dice));
      this.#rounds.push(round);
      const found = findings.failed === 0 ? '' : `; ${findings.failed} FAILED CHECKS so far`;
      progress(roundLine(round, rounds) + found);
    }
  }

  /** Tables take many rounds to outgrow a partition, but every recording should include a split. */
  async #splitRegisters(): Promise<void> {
    const { traffic, waiter } = this.#parts;
    const table = traffic.tables.registers;
    if (table === undefined) return;
    const groups = async (): Promise<number> => (await statusOf(this.#parts)).groups.length;
    const before = await groups();
    await waiter.until(() =>
      splitTable(this.#parts, table, splitPlace).then(
        () => undefined,
        // A split whose response was lost cannot be repeated at the same key hash.
        async ({ message }: Error) =>
          (await groups()) > before ? undefined : `${table} has not split: ${message}`,
      ),
    );
    await this.#written();
  }

  async #round(round: number, { downMs, ...outage }: Outage): Promise<Round> {
    const { machines, waiter } = this.#parts;
    const tally = this.#tally;
    const roles = [...outage.nodes, ...(outage.kind === 'region' ? machines.services : [])];
    const [offMs, before] = [tally.nowMs, tally.writes];
    await machines.powerOff(roles);
    await waiter.pause(Math.max(0, offMs + downMs - tally.nowMs));
    const onMs = tally.nowMs;
    machines.powerOn(roles);
    await waiter.until(() => unready(this.#parts, outage.nodes));
    const readyMs = tally.nowMs;
    await this.#written();
    return {
      round,
      ...outage,
      offMs,
      onMs,
      readyMs,
      writes: tally.writes - before,
      ...tally.take(),
    };
  }

  #written(): Promise<void> {
    const enough = this.#tally.writes + writesBetween;
    return this.#parts.waiter.until(() => {
      this.#parts.traffic.check();
      return this.#tally.writes >= enough ? undefined : 'writes have not resumed';
    });
  }

  #report(ended: Report['verdict'], more: Pick<Report, 'why' | 'stored'> = {}): Report {
    const { seed, clients, rounds, hasOwnDisks } = this.#o;
    const { findings, region, traffic } = this.#parts;
    const { writes, requests, errors, seconds } = this.#tally;
    const lost = findings.results.find(({ check }) => check === 'lost')?.failed ?? 0;
    // Clone the report, so that requests that finish later cannot change it.
    return structuredClone({
      verdict: findings.failed > 0 ? 'failed' : ended,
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
      ...more,
    });
  }
}

async function playOn(machines: Machines, findings: Findings, o: GamedayOptions): Promise<Report> {
  const { folder, seed, clients, rules } = o;
  const { region } = machines;
  const over = new AbortController();
  const signal = AbortSignal.any([o.signal, over.signal]);
  const waiter = new Waiting(realClock, signal, o.patienceMs);
  const endpoint = endpointCalls(machines.endpoint);
  // Abort the pending requests.
  signal.addEventListener('abort', () => void endpoint.close().catch(() => undefined));
  const history = o.recording?.history;
  const traffic = new Traffic({ call: endpoint.call, seed, clients, waiter, findings, history });
  try {
    const keys = operatorKeys(region, regionFile(folder));
    const parts = { folder, region, keys, machines, traffic, rules, waiter, findings, signal };
    return await new Day(o, parts).play();
  } finally {
    over.abort();
  }
}

/** Throws BadConfig or Stuck, because a failed start says nothing about the stored data. */
async function started(o: MachinesOptions): Promise<Machines> {
  try {
    for (const { id } of o.hosts) await o.disks?.make(id);
    return await Machines.start(o);
  } catch (cause) {
    if (cause instanceof BadConfig) throw cause;
    const { message } = cause as Error;
    if (cause instanceof ForeignFolder || cause instanceof PortInUse)
      throw new BadConfig(message, { cause });
    throw new Stuck(`the region did not start: ${message}. See ${join(o.folder, logName)}`, {
      cause,
    });
  }
}

export async function gameday(o: GamedayOptions): Promise<Report> {
  const findings = new Findings();
  const disks = o.hasOwnDisks ? new OwnDisks(o.folder) : undefined;
  let machines: Machines | undefined;
  try {
    machines = await started({ ...o, disks, findings, record: o.recording?.folder });
    o.progress(`${machines.region.nodes.length} nodes are up in ${o.folder}; seed ${o.seed}`);
    return await playOn(machines, findings, o);
  } finally {
    await machines?.close();
    await disks?.close();
  }
}
