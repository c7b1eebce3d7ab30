/**
 * Tells a watched run which files its threads have loaded. Code may compute the name of a module, so
 * its text does not show them all.
 */
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { BroadcastChannel, receiveMessageOnPort, type MessagePort } from 'node:worker_threads';
import { isProjectFile } from './codeClosure.ts';

const channelName = 'bisim-loaded-files';

/** Adds the JSON files that this thread has loaded to the given scripts. */
export function announceLoadedFiles(scripts: readonly string[]): void {
  const required = Object.keys(createRequire(import.meta.url).cache);
  const data = required.filter((path) => path.endsWith('.json') && isProjectFile(path));
  const channel = new BroadcastChannel(channelName);
  channel.postMessage([...scripts, ...data]);
  channel.close();
}

/** The returned function ends the collection. It leaves out temporary files that are gone by then. */
export function collectLoadedFiles(): () => string[] {
  const channel = new BroadcastChannel(channelName);
  const paths: string[] = [];
  channel.onmessage = (event) => paths.push(...(event as { data: string[] }).data);
  return () => {
    const port = channel as unknown as MessagePort;
    for (let queued = receiveMessageOnPort(port); queued; queued = receiveMessageOnPort(port))
      paths.push(...(queued.message as string[]));
    channel.close();
    return [...new Set(paths)].filter((path) => existsSync(path));
  };
}
