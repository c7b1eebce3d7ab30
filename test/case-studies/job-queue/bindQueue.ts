/** Binds a job queue to JobQueue.tla. The correct queue and every race share this binding. */
import { join } from 'node:path';
import type { RunningBinding, Runtime } from '../../../conformance/index.ts';
import { emptyDatabase } from './database.ts';
import type { Broker, Database, JobQueue, Lease } from './jobQueue.ts';

export interface Subject {
  readonly queue: JobQueue;
  readonly db: Database;
  readonly delivered: Set<string>;
  readonly leases: Map<number, Lease>;
  readonly runtime: Runtime;
}

interface Row {
  readonly status: string;
  readonly owner: string | null;
  readonly attempts: number;
  readonly lease_until: Date | null;
  readonly sent: boolean | null;
}

const id = 'job';
const tickMs = 10_000;

/** Leases are never forgotten, so the queue itself must refuse those that are out of date. */
const withLease =
  (method: 'heartbeat' | 'complete' | 'fail') =>
  ({ queue, leases }: Subject, { n }: { n: number }): Promise<boolean> | false => {
    const lease = leases.get(n);
    return lease !== undefined && queue[method](lease);
  };

export function bindQueue(Queue: typeof JobQueue): RunningBinding<Subject> {
  return {
    name: Queue.name,
    spec: join(import.meta.dirname, 'JobQueue.tla'),
    model: join(import.meta.dirname, 'JobQueue.cfg'),
    deterministic: true,
    // A worker whose claim has lost its reply has no lease to renew.
    overlap: { faults: 1, recovers: false },
    // The first `start` creates the database.
    stepMs: 60_000,
    async start({ LeaseTicks, AttemptsMax }, _initial, runtime) {
      const db = await emptyDatabase();
      const delivered = new Set<string>();
      const broker: Broker = {
        publish: (message) => {
          const isNew = !delivered.has(message);
          delivered.add(message);
          return Promise.resolve(isNew);
        },
      };
      const queue = new Queue(runtime.interleave(db), runtime.interleave(broker), {
        leaseMs: Number(LeaseTicks) * tickMs,
        attemptsMax: Number(AttemptsMax),
      });
      return { queue, db, delivered, leases: new Map(), runtime };
    },
    actions: {
      Enqueue: ({ queue }) => queue.enqueue(id),
      async Claim({ queue, leases }: Subject, { w }: { w: string }) {
        const lease = await queue.claim(w);
        if (lease !== undefined) leases.set(lease.attempt, lease);
        return lease !== undefined;
      },
      Heartbeat: withLease('heartbeat'),
      Complete: withLease('complete'),
      Fail: withLease('fail'),
      Reap: ({ queue }) => queue.reap(),
      Relay: ({ queue }) => queue.relay(),
      Tick: ({ runtime }) => runtime.advance(tickMs),
    },
    async observe({ db, delivered }) {
      const { rows } = await db.query<Row>(
        'SELECT status, owner, attempts, lease_until, sent FROM jobs LEFT JOIN outbox ON job_id = id',
      );
      const [row] = rows;
      const leaseMs = (row?.lease_until?.getTime() ?? 0) - Date.now();
      const undelivered = row?.sent === false ? 'pending' : 'none';
      return {
        status: row?.status ?? 'absent',
        owner: row?.owner ?? 'none',
        attempts: row?.attempts ?? 0,
        lease: Math.max(0, Math.ceil(leaseMs / tickMs)),
        event: delivered.has(id) ? 'delivered' : undelivered,
      };
    },
  };
}
