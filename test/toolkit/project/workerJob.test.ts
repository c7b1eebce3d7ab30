/** Throws `thrown` in a worker job, and returns the error as the waiting thread receives it. */
import { MessageChannel } from 'node:worker_threads';
import { describe, expect, it } from 'vitest';
import {
  createJobHandler,
  deserializeError,
  type Reply,
} from '../../../conformance/project/tasks/workerJob.ts';
import { UsageError } from '../../../conformance/base/errors/usageError.ts';
import { EnvironmentError } from '../../../conformance/base/errors/environmentError.ts';

async function errorAcrossThreads(thrown: Error): Promise<Error> {
  const { port1, port2 } = new MessageChannel();
  const handleJob = createJobHandler('work', () => Promise.reject(thrown));
  const reply: Reply<unknown> = await handleJob({ job: 1, port: port2 });
  port1.close();
  if ('result' in reply) throw new Error('expected the job to fail');
  return deserializeError(structuredClone(reply.error));
}

describe('an error in a worker thread', () => {
  it('keeps its kind, so that missing Java is not reported as a full disk', async () => {
    for (const thrown of [
      new EnvironmentError('no-java', 'No Java on PATH.', 'Install one.'),
      new UsageError('bad-trace', 'run:3: no event', 'Record it again.'),
    ]) {
      const { name, code, message, next } = thrown;
      expect(await errorAcrossThreads(thrown)).toMatchObject({ name, code, message, next });
    }
    // ENOSPC is a full disk, and ENOTDIR is a cache folder that is a file.
    for (const code of ['ENOSPC', 'ENOTDIR']) {
      const failed = Object.assign(new Error('write failed'), { code });
      expect(await errorAcrossThreads(failed)).toMatchObject({
        name: 'EnvironmentError',
        code: 'disk',
      });
    }
    expect(await errorAcrossThreads(new Error('odd'))).toMatchObject({
      name: 'Error',
      message: 'odd',
    });
  });

  it('aborts a job that was cancelled before it started', async () => {
    const { port1, port2 } = new MessageChannel();
    // The message 'end' asks the job to stop.
    port1.postMessage('end');
    const handleJob = createJobHandler('work', (_: number, { signal }) =>
      Promise.resolve(signal.aborted),
    );
    expect(await handleJob({ job: 1, port: port2 })).toEqual({ result: true });
    port1.close();
  });
});
