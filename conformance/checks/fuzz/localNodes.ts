/** Serves the fuzzer's requests from a TypeScript cluster, with a deterministic runtime per node. */
import { inspect } from 'node:util';
import { z } from 'zod';
import { attempt } from '../../base/errors/attempt.ts';
import { errorOf } from '../../results/errorOf.ts';
import { CallTimeLimit, isPromise, NoAnswer } from '../../base/userCode/callTimeLimit.ts';
import { currentEnvironment } from '../../base/runtime/globals.ts';
import { Random } from '../../base/runtime/random.ts';
import { nextTurn } from '../../base/runtime/realTimers.ts';
import { SubjectRuntime } from '../../base/runtime/subjectRuntime.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';
import type { ClientReply, Cluster } from './cluster.ts';
import { copyView } from './copyView.ts';
import { Disk, DiskAudit } from './diskAudit.ts';
import { descriptionSchema, NodeError, nodesMax, protocolVersion } from './protocol.ts';
import type { ClientAnswer, Description, NodeRequest, Nodes } from './protocol.ts';
import type { Reply, ResetRequest, SentMessage } from './protocol.ts';
import { SharingAudit } from './sharingAudit.ts';
import { stackOfNode } from './nodeStack.ts';

export type AnyCluster = Cluster<unknown>;

export function isCluster(value: unknown): value is AnyCluster {
  const { start, receive, view } = Object(value) as Record<string, unknown>;
  return [start, receive, view].every((member) => typeof member === 'function');
}

interface Host {
  readonly runtime: SubjectRuntime;
  readonly disk: Disk;
  node: unknown;
  send?: (to: string, message: unknown) => void;
  /** The latest copy of the node's view. */
  view?: unknown;
  /** The pending promises of a stopped node may still continue, but must have no effect. */
  isStopped: boolean;
}

/** The clock of every node when a run begins, so that a lease in a view is a small number. */
const epochMs = 0;

export class LocalNodes implements Nodes {
  readonly description: Description;
  readonly #limit: CallTimeLimit;
  readonly #hosts = new Map<string, Host>();
  #run: ResetRequest = { op: 'reset', seed: 0, detail: false };
  #nowMs = epochMs;
  #starts = 0;
  #hasLeftTimers = false;
  #hasTimePassed = false;
  #hasUsedDisk = false;
  readonly #diskAudit = new DiskAudit();
  readonly #sharingAudit = new SharingAudit();
  #messages: unknown[] = [];
  #sent: SentMessage[] = [];
  #answers: ClientAnswer[] = [];
  readonly #timers: ReadonlyMap<string, (node: unknown) => unknown>;
  readonly #stoppedRuntimes = new WeakSet<object>();
  /** The first error of the current event that no code caught. */
  #uncaught: { readonly error: unknown } | undefined;
  readonly #cluster: AnyCluster;

  constructor(cluster: AnyCluster) {
    this.#cluster = cluster;
    this.description = describe(cluster);
    this.#timers = new Map(Object.entries({ ...cluster.timers, ...cluster.timeouts }));
    this.#limit = new CallTimeLimit(this.description.stepMs);
    process.on('uncaughtException', this.#onUncaught).on('unhandledRejection', this.#onUncaught);
  }

  async request(request: ResetRequest | NodeRequest): Promise<Reply> {
    if (request.op === 'reset') return this.#reset(request);
    if (request.op === 'start') this.#replaceHost(request.node);
    const host = this.#hosts.get(request.node)!;
    const { runtime } = host;
    this.#diskAudit.isStarting = request.op === 'start';
    const sent: SentMessage[] = (this.#sent = []);
    const answers: ClientAnswer[] = (this.#answers = []);
    try {
      let result = runtime.enter(() => this.#handle(request, host), true);
      // The promise of a client's operation may wait for messages, so it is not awaited.
      if (isPromise(result))
        result.then(
          (value) => (result = value),
          (error: unknown) => host.isStopped || (this.#uncaught ??= { error }),
        );
      await this.#limit.enforce('action', runtime.settle());
      if (this.#uncaught !== undefined) throw this.#uncaught.error;
      if (answers.some((answer) => isPromise(answer.result)))
        throw new UsageError(
          'cluster',
          `node ${request.node} answered a read with a promise`,
          'Await the result before you pass it to reply.ok.',
        );
      if (result === false && sent.length + answers.length === 0 && request.op !== 'deliver')
        return { skipped: true };
      host.view = this.#viewOf(host);
      this.#sharingAudit.noteEvent(this.#isViewStale);
      return { view: host.view as Reply['view'], sent, answers };
    } catch (error) {
      if (error instanceof UsageError) throw error;
      if (error instanceof NoAnswer)
        throw new NodeError('hang', `node ${request.node} never becomes idle`);
      return { ...stackOfNode(error), answers };
    }
  }

  gaps(): Gap[] {
    const gaps = this.#sharingAudit.gaps();
    if (this.#hasLeftTimers && !this.#hasTimePassed)
      gaps.push(gap('unfired-timers', 'the timers that the nodes set never fired'));
    if (this.#hasUsedDisk && !this.description.restarts)
      gaps.push(
        gap('event-never-happened', 'the nodes write to their disks, but never restart', {
          name: 'restart',
          next: 'Set `restarts: true` in the cluster.',
        }),
      );
    return this.#cluster.restarts === true ? [...gaps, ...this.#diskAudit.gaps()] : gaps;
  }

  async close(): Promise<void> {
    await this.#reset(this.#run);
    this.#limit.end();
    process.off('uncaughtException', this.#onUncaught).off('unhandledRejection', this.#onUncaught);
  }

  /** Returns `host.view` itself if nothing has changed. */
  #viewOf({ runtime, node, view }: Host): unknown {
    const current = runtime.enter(() => this.#cluster.view(node), false);
    try {
      return copyView(current, view);
    } catch (error) {
      if (error instanceof UsageError) throw error;
      const cause = error instanceof RangeError ? 'it contains itself' : errorOf(error).message;
      const next = 'Return only numbers, strings, booleans, null, arrays and plain objects.';
      throw new UsageError('cluster', `a view cannot be encoded as JSON: ${cause}`, next);
    }
  }

  readonly #isViewStale = (turn: number): boolean => {
    const host = [...this.#hosts.values()][turn % this.#hosts.size]!;
    return this.#viewOf(host) !== host.view;
  };

  readonly #onUncaught = (error: unknown): void => {
    const runtime = currentEnvironment.getStore();
    if (runtime === undefined || !this.#stoppedRuntimes.has(runtime)) this.#uncaught ??= { error };
  };

  async #reset(run: ResetRequest): Promise<Reply> {
    for (const host of this.#hosts.values()) this.#stop(host);
    this.#hosts.clear();
    // Errors of the old nodes surface in the next turn, and must not count against the new ones.
    await nextTurn();
    this.#run = run;
    this.#messages = [];
    this.#sharingAudit.startRun();
    this.#nowMs = epochMs;
    this.#starts = 0;
    this.#uncaught = undefined;
    return {};
  }

  #stop(host: Host, isCrash = false): void {
    const { runtime, node, disk } = host;
    this.#hasLeftTimers ||= runtime.clock.next !== undefined;
    this.#hasTimePassed ||= runtime.clock.now > epochMs;
    this.#hasUsedDisk ||= host.disk.size > 0;
    host.isStopped = true;
    this.#stoppedRuntimes.add(runtime);
    this.#diskAudit.noteStop(disk, [node, host.send]);
    const stopNode = (): void => {
      // A node that has crashed need not stop cleanly.
      if (node !== undefined) attempt(() => runtime.enter(() => this.#cluster.stop?.(node), false));
    };
    if (isCrash && this.#cluster.stop !== undefined) this.#diskAudit.watchCrash(disk, stopNode);
    else stopNode();
    runtime.close();
  }

  #replaceHost(name: string): void {
    const old = this.#hosts.get(name);
    if (old !== undefined) this.#stop(old, true);
    const random = new Random(this.#run.seed, (this.#starts += 1));
    const runtime = new SubjectRuntime(random, { now: this.#nowMs, autoAdvance: false });
    this.#hosts.set(name, {
      runtime,
      disk: old?.disk ?? new Disk(this.#diskAudit),
      node: undefined,
      isStopped: false,
    });
  }

  #handle(request: NodeRequest, host: Host): unknown {
    const cluster = this.#cluster;
    const { node, runtime, disk } = host;
    switch (request.op) {
      case 'start': {
        const { node: name } = request;
        const peers = this.description.nodes.filter((each) => each !== name);
        const send = (to: string, message: unknown): void => this.#send(host, to, message);
        host.send = send;
        host.node = cluster.start({ name, peers, disk, runtime: runtime.api, send });
        return true;
      }
      case 'deliver':
        this.#sharingAudit.noteDelivery(request.id, this.#messages[request.id]);
        return cluster.receive(node, request.from, this.#messages[request.id]);
      case 'timer':
        return this.#timers.get(request.name)!(node);
      case 'fault':
        return cluster.faults![request.name]!(node);
      case 'change':
        return cluster.changes![request.name]!(node, request.target, request.other);
      case 'write':
        return cluster.write!(node, request.value, this.#replyTo(host, request));
      case 'read':
        return cluster.read!(node, this.#replyTo(host, request));
      case 'reconnect':
        return void cluster.reconnect!(node, request.peer);
      case 'time':
        this.#nowMs = request.nowMs;
        return runtime.api.advance(Math.max(0, request.nowMs - runtime.clock.now));
    }
  }

  #send(host: Host, to: string, message: unknown): void {
    if (host.isStopped) return;
    const id = this.#messages.push(message) - 1;
    this.#sharingAudit.noteSend(id, message);
    const text = this.#run.detail
      ? inspect(message, { depth: 4, breakLength: Infinity, compact: true })
      : undefined;
    this.#sent.push({ to, id, text });
  }

  #replyTo(host: Host, { op, id }: { op: string; id: number }): ClientReply {
    const answer = (ok: boolean, result?: unknown): void => {
      if (!host.isStopped)
        this.#answers.push({ id, ok, result: op === 'read' ? result : undefined });
    };
    return {
      ok: (result) => answer(true, Array.isArray(result) ? [...(result as number[])] : result),
      fail: () => answer(false),
    };
  }
}

const handler = z.custom((value) => typeof value === 'function', 'expected a function');
const isPresent = handler.optional().transform((value) => value !== undefined);
const handlerNames = z.record(z.string(), handler).default({}).transform(Object.keys);

/** Converts the fields that differ from those of a description. That checks all other fields. */
const clusterSchema = z.looseObject({
  start: handler,
  receive: handler,
  view: handler,
  stop: handler.optional(),
  write: isPresent,
  read: isPresent,
  reconnect: isPresent,
  timers: handlerNames,
  timeouts: handlerNames,
  faults: handlerNames,
  changes: handlerNames,
  nodes: z.union([z.number().int().min(1).max(nodesMax), z.array(z.string())]).default(3),
});

function parse<T>(schema: z.ZodType<T>, value: unknown): T {
  const { success, data, error } = schema.safeParse(value);
  if (success) return data;
  const message = `the cluster is invalid:\n${z.prettifyError(error)}`;
  throw new UsageError('cluster', message, 'Wrap it in defineCluster to have it type-checked.');
}

function describe(cluster: AnyCluster): Description {
  const { nodes, ...fields } = parse(clusterSchema, cluster);
  for (const name of ['start', 'receive', 'view', 'stop']) Reflect.deleteProperty(fields, name);
  const letter = (_: unknown, index: number): string => String.fromCharCode(97 + index);
  const names = typeof nodes === 'number' ? Array.from({ length: nodes }, letter) : nodes;
  return parse(descriptionSchema, { ...fields, version: protocolVersion, nodes: names });
}
