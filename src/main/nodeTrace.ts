/**
 * Who sees the steps of a node: a recorder under `--record`, under `--held` a thread that holds some of them
 * to the spec. What must hold: what either of them comes to does not end the node.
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
  /** The file of a recording. */
  readonly record?: string;
  readonly held: boolean;
}

interface NodeTrace {
  readonly trace?: RegionTrace;
  close(): Promise<void>;
}

/** What the node does, as a trace that `bisim validate` understands. */
function recorded({ node, log }: NodeTraceOptions, file: string): RegionTrace {
  const onError = (error: Error): void =>
    log.error({ err: error }, 'recording stopped after an error');
  const recorder = createRecorder({ file: resolve(file), process: node, onError });
  return replicationTrace<Change>(recorder, change);
}

export async function nodeTrace(o: NodeTraceOptions): Promise<NodeTrace> {
  const recording = o.record === undefined ? undefined : recorded(o, o.record);
  if (!o.held) return { ...(recording && { trace: recording }), close: async () => undefined };
  // It loads the toolkit, which a node does without else.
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
