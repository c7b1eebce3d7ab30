/**
 * The requests that the fuzzer makes of a cluster's nodes, and their replies. An adapter process
 * exchanges them as lines of JSON. Messages stay with the nodes: the fuzzer sees only their numbers.
 */
import { z } from 'zod';
import { isObject } from '../../base/collections/isObject.ts';
import type { Gap } from '../../base/verdict/findings.ts';
import type { FieldsOf } from '../../results/schemas/fields.ts';
import type { ClusterNetwork } from './cluster.ts';
import type { View } from './rules.ts';

export const protocolVersion = 1;
export const nodesMax = 9;

const name = z.string().regex(/^[\w.-]{1,40}$/, 'must be 1 to 40 letters, digits, "_", "." or "-"');
const names = z.array(name).refine((list) => new Set(list).size === list.length, 'has a duplicate');
const order = z.enum(['fifo', 'unordered']);

const networkSettings = z.strictObject({
  order: order.default('unordered'),
  loss: z.boolean().default(true),
  duplication: z.boolean().optional(),
  partitions: z.boolean().default(true),
} satisfies FieldsOf<ClusterNetwork>);

const network = z
  .preprocess((given) => (typeof given === 'string' ? { order: given } : given), networkSettings)
  .transform((given) => ({
    ...given,
    duplication: given.duplication ?? given.order === 'unordered',
  }));

/** What a cluster says about itself. The fields are those of `Cluster`. */
export const descriptionSchema = z
  .strictObject({
    version: z.literal(protocolVersion, `this Bisim supports only version ${protocolVersion}`),
    name: z.string().min(1).max(100).default('cluster'),
    nodes: names.min(1).max(nodesMax),
    network: network.prefault({}),
    rules: z.string().min(1).nullish(),
    timers: names.default([]),
    timeouts: names.default([]),
    faults: names.default([]),
    changes: names.default([]),
    tolerates: z.number().int().min(0).nullish(),
    needsElections: z.boolean().default(false),
    repeatable: z.boolean().default(true),
    write: z.boolean().default(false),
    read: z.boolean().default(false),
    restarts: z.boolean().default(false),
    reconnect: z.boolean().default(false),
    tickMs: z.number().int().positive().nullish(),
    converge: z.array(z.string()).nullish(),
    /** The time limit for one reply. */
    stepMs: z.number().int().positive().max(3_600_000).default(5_000),
  })
  .refine(({ timers, timeouts }) => !timers.some((each) => timeouts.includes(each)), {
    error: 'a timer and a timeout have the same name',
  })
  .refine(({ changes, nodes }) => changes.length === 0 || nodes.length > 1, {
    error: 'changes of membership need at least two nodes',
  });

export type Description = z.output<typeof descriptionSchema>;

/** Discards all nodes, disks and messages. With `detail`, the replies of this run describe messages. */
export interface ResetRequest {
  readonly op: 'reset';
  readonly seed: number;
  readonly detail: boolean;
}

export type NodeRequest = { readonly node: string } & (
  | /** Starts the node or, if it is running, restarts it with its disk. */ { readonly op: 'start' }
  | { readonly op: 'deliver'; readonly from: string; readonly id: number }
  | { readonly op: 'timer' | 'fault'; readonly name: string }
  | {
      readonly op: 'change';
      readonly name: string;
      readonly target: string;
      readonly other: string;
    }
  | { readonly op: 'write'; readonly id: number; readonly value: number }
  | { readonly op: 'read'; readonly id: number }
  | { readonly op: 'reconnect'; readonly peer: string }
  | { readonly op: 'time'; readonly nowMs: number }
);

export interface Reply {
  /** The event did not apply, and nothing has changed. */
  readonly skipped?: boolean | undefined;
  readonly view?: View | undefined;
  /** The messages that the node has sent. An `id` is unique within a run. */
  readonly sent?: readonly SentMessage[] | null | undefined;
  readonly answers?: readonly ClientAnswer[] | null | undefined;
  /** The node has thrown an exception. Its `answers` still count. */
  readonly error?: string | undefined;
  /** How many of the last lines of `error` are stack frames. An adapter does not say. */
  readonly frameCount?: number | undefined;
  /** The adapter itself has failed, for example to encode a view. That says nothing about the node. */
  readonly adapterError?: string | undefined;
}

export interface SentMessage {
  readonly to: string;
  readonly id: number;
  readonly text?: string | undefined;
}

export interface ClientAnswer {
  readonly id: number;
  readonly ok: boolean;
  readonly result?: unknown;
}

/** The nodes of a cluster, in this process or behind an adapter. */
export interface Nodes {
  readonly description: Description;
  /** Throws `NodeError` if the nodes crash, hang or break the protocol. A reset then revives them. */
  request(request: ResetRequest | NodeRequest): Reply | Promise<Reply>;
  /** What the nodes used in their runs, but the cluster's settings leave untested. */
  gaps?(): Gap[];
  close(): Promise<void>;
}

export class NodeError extends Error {
  override readonly name = 'NodeError';

  /** `details` holds a stack trace or the last output. */
  constructor(
    readonly kind: 'crash' | 'hang',
    message: string,
    readonly details = '',
    readonly frameCount?: number,
  ) {
    super(message);
  }
}

/** Helpers that predate `adapterError` report a failure of their own encoder as the node's exception. */
const oldEncodingErrors = [
  /json\.dumps\(handle\(.*\n(?: +[~^]+\n)? +File ".*json[\\/]__init__\.py"[^]*\n(\w+Error: .*)/,
  /^(json: .*)\n[^]*\.bisimJSON\(/,
];

export function adapterErrorOf(reply: Reply): string | undefined {
  const { adapterError, error } = Object(reply) as Reply;
  if (typeof adapterError === 'string') return adapterError;
  if (typeof error !== 'string') return undefined;
  return oldEncodingErrors.map((pattern) => pattern.exec(error)?.[1]).find(Boolean);
}

/** Returns what is wrong with a reply to a node's request. Written by hand because it runs per event. */
export function replyProblem(reply: Reply, nodes: readonly string[]): string | undefined {
  const json: unknown = reply;
  if (!isObject(json)) return 'it is not an object';
  const { skipped, view, sent, answers, error } = reply;
  if (error !== undefined && typeof error !== 'string') return '"error" is not a string';
  const [messages, results] = [sent ?? [], answers ?? []];
  if (!Array.isArray(messages) || !Array.isArray(results))
    return '"sent" or "answers" is not a list';
  if (!results.every(isAnswer)) return 'an answer lacks "id" or "ok"';
  if (error !== undefined) return undefined;
  if (skipped === true)
    return messages.length + results.length > 0
      ? 'the event was skipped, yet it sent a message or answered a client'
      : undefined;
  if (!isObject(view)) return 'the view is not an object';
  for (const message of messages as unknown[]) {
    if (!isObject(message) || !Number.isSafeInteger(message.id))
      return 'a message has no integer "id"';
    if (!nodes.includes(message.to as string))
      return `a message is addressed to ${JSON.stringify(message.to)}, but the nodes are ${nodes.join(', ')}`;
  }
  return undefined;
}

const isAnswer = (each: unknown): boolean =>
  isObject(each) && Number.isSafeInteger(each.id) && typeof each.ok === 'boolean';
