/**
 * Sets up the observers of a node's protocol steps: a recorder for `--record`, and for `--held` a
 * thread that checks a sample of the steps against the spec.
 *
 * Invariant: Neither a spec violation nor a failure of an observer stops the node.
 */
import { resolve } from 'node:path';
import { change, createRecorder } from 'bisim/recorder';
import type { Change } from 'bisim/recorder';
import { replicationTrace } from '../services/replica/replicationTrace.ts';
import type { RegionTrace } from '../services/replica/replicationTrace.ts';
import type { logger } from './logger.ts';

interface NodeTraceOptions {
  readonly node: string;
  readonly log: ReturnType<typeof logger>;
  /** The file to record to. */
  readonly record?: string;
  /** Whether to check steps against the spec. */
  readonly held: boolean;
}

interface NodeTrace {
  readonly trace?: RegionTrace;
  close(): Promise<void>;
}

/** Records the node's steps as a trace that `bisim validate` can read. */
function recorded({ node, log }: NodeTraceOptions, file: string): RegionTrace {
  const onError = (error: Error): void =>
    log.error({ err: error }, 'recording stopped after an error');
  const recorder = createRecorder({ file: resolve(file), process: node, onError });
  return replicationTrace<Change>(recorder, change);
}

export async function nodeTrace(o: NodeTraceOptions): Promise<NodeTrace> {
  const recording = o.record === undefined ? undefined : recorded(o, o.record);
  if (!o.held) return { ...(recording && { trace: recording }), close: async () => undefined };
  // Imported lazily, because it loads the toolkit, which a node does not otherwise need.
  const { watchReplicas } = await import('../recorded/watchReplicas.ts');
  const watched = watchReplicas({
    refused: (why) => o.log.error({ why }, 'a step violates the spec'),
    ended: (err) => o.log.warn({ err }, 'runtime spec checking stopped'),
  });
  let hasBegun = false;
  const of: RegionTrace['of'] = (group, replica) => {
    const record = recording?.of(group, replica);
    return (...step) => {
      record?.(...step);
      watched.trace(...(step as Parameters<typeof watched.trace>));
      if (hasBegun || watched.counts.judged === 0) return;
      hasBegun = true;
      o.log.info('runtime spec checking started');
    };
  };
  const close = async (): Promise<void> => {
    o.log.info(watched.counts, 'runtime spec checking finished');
    await watched.close();
  };
  return { trace: { ...recording, of }, close };
}
