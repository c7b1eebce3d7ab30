/**
 * A region of real processes that record their steps, with clients that record a history. At the
 * end, the recordings are checked against the spec, and the history is checked for linearizability.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { checkLinearizable, kv } from '../../../conformance/history.ts';
import type { HistoryResult, Operation } from '../../../conformance/history.ts';
import type { RegionReport } from '../../../src/recorded/regionReport.ts';
import { validateRegion } from '../../../src/recorded/validateRegion.ts';
import { OutcomeUnknown, Unavailable } from '../../../src/services/requests/client.ts';
import type { Client } from '../../../src/services/requests/client.ts';
import type { RegionConfig } from '../../../src/services/region/regionConfig.ts';
import { startProcessRegion } from './processRegion.ts';
import type { ProcessRegion, ProcessRegionOptions } from './processRegion.ts';

export interface RecordingResults {
  readonly history: HistoryResult;
  readonly trace: RegionReport;
  /** The actions that occur in the trace. */
  readonly actions: ReadonlySet<string>;
}

export interface RecordedRegion {
  readonly region: ProcessRegion;
  readonly calls: RecordedCalls;
  /** Deletes the data of a node, which must not be running. */
  deleteData(node: string): void;
  /** Stops the region and checks the recordings and the history. */
  check(): Promise<RecordingResults>;
  /** Stops the region if it is still running, and deletes all its files. */
  cleanUp(): Promise<void>;
}

const microseconds = (): number => Math.round(performance.now() * 1000);
/**
 * The maximum clock drift, a fifth of the lease. Trace validation measures time in ticks that are a
 * fraction of this.
 */
const driftMs = 200;

type Call = Pick<Operation, 'op' | 'key' | 'value' | 'eventual'>;

/** Makes client calls and records them in a history. */
export class RecordedCalls {
  readonly history: Operation[] = [];
  #count = 0;

  /** Returns a value that has not been written before. */
  nextValue(): string {
    return `v${(this.#count += 1)}`;
  }

  /**
   * Records a call and returns its result, or undefined if it did not succeed. In a history, 'info'
   * marks an unknown outcome.
   */
  async run(call: Call, makeCall: () => Promise<unknown>): Promise<unknown> {
    const process = `c${(this.#count += 1)}`;
    const invoke = microseconds();
    const outcome = await makeCall().then(
      (result) => ({ status: 'ok', result: result ?? null }) as const,
      (error: unknown) => {
        if (error instanceof OutcomeUnknown) return { status: 'info' } as const;
        if (error instanceof Unavailable) return { status: 'fail' } as const;
        throw error;
      },
    );
    const returnUs = outcome.status === 'info' ? null : microseconds();
    this.history.push({ process, ...call, ...outcome, invoke, return: returnUs });
    return outcome.status === 'ok' ? outcome.result : undefined;
  }

  put(client: Client, key: string, value = this.nextValue()): Promise<unknown> {
    return this.run({ op: 'put', key, value }, () => client.put(key, value));
  }

  get(client: Client, key: string): Promise<unknown> {
    return this.run({ op: 'get', key }, () => client.get(key));
  }

  async cas(client: Client, key: string): Promise<unknown> {
    const expected = await client.get(key).catch(() => null);
    const value = this.nextValue();
    const change = [expected, value];
    return this.run({ op: 'cas', key, value: change }, () => client.putIf(key, value, expected));
  }

  eventualGet(client: Client, key: string): Promise<unknown> {
    return this.run({ op: 'get', key, eventual: true }, () => client.eventualGet(key));
  }

  /** Runs `rounds` rounds of every kind of call, with one concurrent client per key. */
  async burst(client: Client, keys: readonly string[], rounds: number): Promise<void> {
    const runClient = async (clientIndex: number): Promise<void> => {
      for (let round = 0; round < rounds; round += 1) {
        const key = keys[(clientIndex + round) % keys.length]!;
        await this.put(client, key);
        await this.get(client, key);
        await this.cas(client, key);
        await this.eventualGet(client, key);
      }
    };
    await Promise.all(keys.map((_, clientIndex) => runClient(clientIndex)));
  }
}

export interface RecordedRegionOptions extends Omit<ProcessRegionOptions, 'record' | 'groups'> {
  /** If true, the control plane replaces unavailable replicas. Otherwise it is paused. */
  readonly replacesMembers?: boolean;
}

export async function startRecordedRegion({
  replacesMembers = false,
  ...options
}: RecordedRegionOptions): Promise<RecordedRegion> {
  const folder = mkdtempSync(join(tmpdir(), 'triad-recorded-'));
  const recordingFolder = join(folder, 'record');
  const configOf = (role: string, region: RegionConfig): string => {
    const path = join(folder, 'config', `${role}.json`);
    mkdirSync(join(folder, 'config'), { recursive: true });
    writeFileSync(path, JSON.stringify({ ...region, driftMs }));
    return path;
  };
  const region = await startProcessRegion({
    configOf,
    ...options,
    groups: 1,
    record: recordingFolder,
  });
  if (!replacesMembers) region.kill('control', 'SIGSTOP');
  const calls = new RecordedCalls();
  let closed: Promise<void> | undefined;
  const close = (): Promise<void> => {
    region.kill('control', 'SIGCONT');
    return (closed ??= region.close());
  };
  return {
    region,
    calls,
    // A node's data folder is next to its config file.
    deleteData: (node) => rmSync(join(folder, 'config', node), { recursive: true }),
    async check() {
      await close();
      const { report: trace } = await validateRegion(recordingFolder, {
        signal: new AbortController().signal,
      });
      const lines = readFileSync(trace.groups[0]!.trace!, 'utf8').matchAll(/"action":"(\w+)"/g);
      const actions = new Set([...lines].map(([, action]) => action!));
      return { history: checkLinearizable(calls.history, kv), trace, actions };
    },
    async cleanUp() {
      await close();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
