/** One run of a workload, with what it cost the servers and the client. */
import { setTimeout as sleep } from 'node:timers/promises';
import { cpuOf, wakeUpsOf, writeCallsOf } from './cpuOf.ts';
import { closedLoad, openLoad } from './loads.ts';
import type { LoadResult, RunOperation } from './loads.ts';
import type { WorkloadOptions, Workload } from './workloads.ts';

/** Both stores write their databases after replying. That work must not fall into the next run. */
const drainMs = 1_000;

/** Costs are per operation. */
export interface Measurement extends LoadResult {
  readonly perSecond: number;
  readonly serverUs: number;
  readonly clientUs: number;
  readonly writeCalls: number;
  readonly wakeUps: number;
}

export interface RunOptions extends WorkloadOptions {
  readonly seconds: number;
  readonly random: () => number;
  /** The rate of Poisson arrivals. Without it, `inFlight` callers run back to back. */
  readonly perSecond?: number;
}

/** Runs the operation once for every key. */
export async function fill(
  workload: Workload,
  { values, inFlight }: WorkloadOptions,
): Promise<void> {
  const session = await workload.open();
  const callers = Array.from({ length: inFlight }, async (_, caller) => {
    for (let key = caller; key < values.length; key += inFlight) await session.run(key, caller);
  });
  await Promise.all(callers).finally(() => session.close());
}

/** Returns a function that reports how much a counter has grown in these processes. */
function meter(counter: (pid: number) => number, pids: readonly number[]): () => number {
  const total = (): number => pids.reduce((sum, pid) => sum + counter(pid), 0);
  const before = total();
  return () => total() - before;
}

export async function measure(workload: Workload, options: RunOptions): Promise<Measurement> {
  const { values, inFlight, seconds, perSecond, random } = options;
  const session = await workload.open();
  try {
    const run: RunOperation = (caller) => session.run(Math.floor(random() * values.length), caller);
    // Connecting and finding the leaders is not measured.
    const connecting = await closedLoad(inFlight, 0.1, run);
    const pids = [...workload.pids.values()];
    const serverSeconds = meter(cpuOf, pids);
    const writeCalls = meter(writeCallsOf, pids);
    const wakeUps = meter(wakeUpsOf, pids);
    const clientSeconds = meter(cpuOf, [process.pid]);
    const loaded =
      perSecond === undefined
        ? await closedLoad(inFlight, seconds, run)
        : await openLoad({ connections: inFlight, seconds, perSecond, random, run });
    if (workload.op !== 'get') await sleep(drainMs);
    return {
      ...loaded,
      failed: connecting.failed + loaded.failed,
      perSecond: loaded.done / loaded.seconds,
      serverUs: (1e6 * serverSeconds()) / loaded.done,
      clientUs: (1e6 * clientSeconds()) / loaded.done,
      writeCalls: writeCalls() / loaded.done,
      wakeUps: wakeUps() / loaded.done,
    };
  } finally {
    session.close();
  }
}
