/** The process of prefetch.ts. It puts TLC's jar into the cache, and gives up if its parent ends. */
import { EnvironmentError } from '../../base/errors/environmentError.ts';
import { onTerminationSignal } from '../../base/io/signals.ts';
import { getJar } from './jar.ts';

/** Sent if every source has failed, so that the parent does not wait for each of them again. */
export type FetchFailure = Pick<EnvironmentError, 'message' | 'next'>;

const controller = new AbortController();
onTerminationSignal(() => controller.abort());
process.on('disconnect', () => controller.abort());
try {
  if (process.connected) await getJar({ signal: controller.signal });
} catch (error) {
  // The parent meets any other error itself.
  if (error instanceof EnvironmentError && error.code === 'no-jar') {
    const failure: FetchFailure = { message: error.message, next: error.next };
    await new Promise((resolve) => process.send!(failure, resolve));
  }
}
process.exit();
