/** Starts `triad dev` from the entry file `main`, of this clone or of an installed package. */
import { once } from 'node:events';
import { DynamoDB } from '@aws-sdk/client-dynamodb';
import { execa } from 'execa';
import { onTestFinished } from 'vitest';
import { freePorts } from '../../../src/services/local/freePorts.ts';
import { clientConfig } from '../api/officialClient.ts';

export interface DevRegion {
  /** Retries, as an application's client would: a new region may still be electing its leaders. */
  readonly client: DynamoDB;
  /** What the region has logged so far. */
  readonly log: () => string;
}

/** Runs `triad dev` until the test ends, and resolves when its endpoint serves. */
export async function startDev(
  main: string,
  flags: readonly string[],
  env: Readonly<Record<string, string>> = {},
): Promise<DevRegion> {
  const [port, control] = await freePorts(2, '127.0.0.1');
  const args = ['dev', '--port', `${port}`, '--control', `${control}`, '--groups', '1', ...flags];
  const child = execa(process.execPath, [main, ...args], { env, reject: false });
  onTestFinished(async () => void (child.kill(), await child));
  let log = '';
  child.stderr.on('data', (text: Buffer) => (log += text.toString()));
  const hasStarted = once(child.stdout, 'data').then(() => true);
  if (!(await Promise.race([hasStarted, child.then(() => false)])))
    throw new Error(`triad dev ended: ${log}`);
  const client = new DynamoDB({ ...clientConfig(`http://127.0.0.1:${port}`), maxAttempts: 8 });
  return { client, log: () => log };
}
