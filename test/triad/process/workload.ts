/**
 * Clients that write, read and compare-and-set a few keys, and record a history. Every written
 * value is unique, so that a lost write is detected.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { onTestFinished } from 'vitest';
import { checkLinearizable, kv } from '../../../conformance/history.ts';
import type { HistoryResult, Operation } from '../../../conformance/history.ts';
import { OutcomeUnknown, Unavailable } from '../../../src/services/requests/client.ts';
import type { Client } from '../../../src/services/requests/client.ts';
import { isLong } from '../../tier.ts';
import { searchVerdict } from '../../simulation/searchVerdict.ts';

export interface Workload {
  readonly history: readonly Operation[];
  /** Stops the clients, reads every key once more, and checks the history for linearizability. */
  end(): Promise<HistoryResult>;
  /** Resolves when the next write of any client is acknowledged. */
  nextWrite(): Promise<void>;
}

type Outcome = Pick<Operation, 'status' | 'result'>;

const microseconds = (): number => Math.round(performance.now() * 1000);

export interface WorkloadOptions {
  readonly client: Pick<Client, 'get' | 'eventualGet' | 'put' | 'putIf'>;
  /** A prefix for every key and value, so that workloads do not see each other's data. */
  readonly name: string;
  readonly clients?: number;
  /** A client's pause between operations. By default only the long tier saturates the machine. */
  readonly restMs?: number;
}

const keyCount = 6;

export function startWorkload(options: WorkloadOptions): Workload {
  const { client, name: prefix, clients = 8, restMs = isLong ? 0 : 100 } = options;
  const keys = Array.from({ length: keyCount }, (_, i) => `${prefix}-${i}`);
  const history: Operation[] = [];
  let isStopped = false;
  // A failed test leaves the workload running. With its client closed, it would spin and starve the
  // event loop.
  onTestFinished(() => void (isStopped = true));
  let count = 0;
  let writeWaiters: (() => void)[] = [];
  const recordCall = async (
    process: string,
    call: Pick<Operation, 'op' | 'key' | 'value' | 'eventual'>,
    makeCall: () => Promise<unknown>,
  ): Promise<void> => {
    const invoke = microseconds();
    const { status, result } = await makeCall().then(
      (observed): Outcome => ({ status: 'ok', result: observed ?? null }),
      (error: unknown): Outcome => {
        if (error instanceof OutcomeUnknown) return { status: 'info' };
        if (error instanceof Unavailable) return { status: 'fail' };
        throw error;
      },
    );
    // In a history, 'info' marks an unknown outcome, which has no end time.
    const end = status === 'info' ? null : microseconds();
    history.push({
      process,
      ...call,
      status,
      invoke,
      return: end,
      ...(result !== undefined && { result }),
    });
    if (status === 'ok' && call.op !== 'get') {
      for (const resolve of writeWaiters) resolve();
      writeWaiters = [];
    }
  };
  const runClient = async (clientIndex: number): Promise<void> => {
    for (let round = 0; !isStopped; round += 1) {
      if (restMs > 0) await new Promise((resolve) => setTimeout(resolve, restMs));
      const process = `${clientIndex}.${round}`;
      const key = keys[(clientIndex + round) % keys.length]!;
      const value = `${prefix}${(count += 1)}`;
      if (round % 4 === 0) {
        await recordCall(process, { op: 'put', key, value }, () =>
          client.put(key, value).then(() => null),
        );
      } else if (round % 4 === 1) {
        const eventual = round % 8 === 1;
        const read = () => (eventual ? client.eventualGet(key) : client.get(key));
        await recordCall(process, { op: 'get', key, ...(eventual && { eventual }) }, read);
      } else if (round % 4 === 2) {
        const observed = await client.get(key).catch(() => null);
        const change = [observed, value];
        await recordCall(process, { op: 'cas', key, value: change }, () =>
          client.putIf(key, value, observed),
        );
      } else {
        await recordCall(process, { op: 'get', key }, () => client.get(key));
      }
    }
  };
  const running = Array.from({ length: clients }, (_, clientIndex) => runClient(clientIndex));
  return {
    history,
    nextWrite: () => new Promise((resolve) => writeWaiters.push(resolve)),
    async end() {
      isStopped = true;
      await Promise.all(running);
      for (const key of keys) await recordCall('last', { op: 'get', key }, () => client.get(key));
      const result = checkLinearizable(history, kv, { limitMs: 60_000 });
      if (searchVerdict(result) !== 'ok') {
        const path = join(import.meta.dirname, `../../../reports/history-${prefix}.jsonl`);
        mkdirSync(dirname(path), { recursive: true });
        writeFileSync(path, history.map((each) => `${JSON.stringify(each)}\n`).join(''));
      }
      return result;
    },
  };
}
