/** Runs processes as if in another container, in their own PID and network namespaces. */
import { spawnSync } from 'node:child_process';

/**
 * A command prefix. The new namespace has its loopback interface up, and shares no ports with ours.
 */
export const isolationPrefix: readonly string[] = [
  'unshare',
  '--pid',
  '--fork',
  '--kill-child',
  '--mount-proc',
  '--net',
  'sh',
  '-c',
  'ip link set lo up && exec "$@"',
  'sh',
];

/** Creating namespaces requires root and kernel support. */
export const canIsolate =
  spawnSync(isolationPrefix[0]!, [...isolationPrefix.slice(1), 'true']).status === 0;
