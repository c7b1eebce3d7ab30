import { readFileSync } from 'node:fs';

const ticksPerSecond = 100;

/** The user and system CPU time of all child processes that have exited. Linux only. */
export function childrenSeconds(): number {
  const stat = readFileSync('/proc/self/stat', 'utf8');
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return (Number(fields[13]) + Number(fields[14])) / ticksPerSecond;
}
