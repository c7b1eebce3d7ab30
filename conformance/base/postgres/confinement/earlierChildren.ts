/**
 * Notices when a run sends work to a thread or a process that was started before the guard, as by the
 * imports of a test. Such a child can no longer be confined.
 */
import { ChildProcess } from 'node:child_process';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { Worker } from 'node:worker_threads';
import { realProcess, type Patches } from './patches.ts';

/** Node lists only those that keep this process alive. */
function runningProcesses(): ChildProcess[] {
  const real = realProcess() as NodeJS.Process & { _getActiveHandles?(): unknown[] };
  return (real._getActiveHandles?.() ?? []).filter((each) => each instanceof ChildProcess);
}

export function watchEarlierChildren(
  patches: Patches,
  onUse: (kind: 'thread' | 'process') => void,
): void {
  const laterThreads = new WeakSet<object>();
  const noteStart = (event: unknown): void => {
    laterThreads.add((event as { worker: Worker }).worker);
  };
  subscribe('worker_threads', noteStart);
  patches.onRemove(() => unsubscribe('worker_threads', noteStart));
  const watch = (holder: object, method: string, kind: 'thread' | 'process'): void =>
    patches.wrap<object>(holder, method, (original) => {
      return function (...args) {
        if (!laterThreads.has(this)) onUse(kind);
        return original.apply(this, args);
      };
    });
  watch(Worker.prototype, 'postMessage', 'thread');
  for (const child of runningProcesses()) {
    if (child.connected) watch(child, 'send', 'process');
    if (child.stdin) watch(child.stdin, 'write', 'process');
  }
}
