/**
 * Node loads this first in each thread that an import or `start` begins, such as a logger's transport.
 * Such a thread can get invented data through shared memory, so it must judge its own sends.
 */
import { BroadcastChannel, getEnvironmentData } from 'node:worker_threads';
import { interceptChildren } from '../runtime/interceptChildren.ts';
import { covers, serverName } from '../runtime/serverNames.ts';
import type { SocketAddress } from '../runtime/socketAddress.ts';
import { watchChild, watchSends, type SendWatcher } from '../runtime/watchSends.ts';
import { childSends } from './childSends.ts';

export interface ThreadOrder {
  /** Shared memory. Once the search has begun, it holds the allowed servers in JSON, followed by zeros. */
  readonly servers: Uint8Array;
  /** The name of the channel for a `ThreadReport`. */
  readonly channel: string;
  /** Those with which Node loads this module. */
  readonly flags: readonly string[];
  /** The line that started the thread. */
  readonly line: string;
}

export type ThreadReport = SocketAddress & Pick<ThreadOrder, 'line'>;

const reportMs = 1_000;

function guardThisThread({ servers, channel, flags, line }: ThreadOrder): void {
  const reports = new BroadcastChannel(channel).unref();
  const own: SocketAddress[] = [];
  function judge({ host, port }: SocketAddress): Error | undefined {
    if (Atomics.load(servers, 0) === 0) return undefined;
    const text = Buffer.from(servers.subarray(0, servers.indexOf(0))).toString();
    const allowed = [...own, ...(JSON.parse(text) as SocketAddress[])];
    if (allowed.some((each) => each.host === 'thread' || covers(each, { host, port })))
      return undefined;
    reports.postMessage({ host, port, line } satisfies ThreadReport);
    // The error may end this thread. Its parent must hear the cause first, or it would report a violation.
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, reportMs);
    return new Error(`Bisim has stopped a send to ${serverName({ host, port })}`);
  }
  const watcher: SendWatcher = { judge, onListening: (address) => own.push(address) };
  watchSends(watcher);
  interceptChildren(({ args }, start) => {
    if (args.length === 0) return void start({ args: flags, defaultFlags: process.execArgv });
    const sends = childSends(args);
    for (const send of sends) {
      const error = judge(send);
      if (error !== undefined) throw error;
    }
    watchChild(watcher, start(), sends);
  });
}

const order = getEnvironmentData('bisim.threadOrder') as ThreadOrder | undefined;
if (order !== undefined) guardThisThread(order);
