import { readFileSync } from 'node:fs';

const ticksASecond = 100;

/** User and system time of all children that have ended; Linux only. */
export function childrenSeconds(): number {
  const stat = readFileSync('/proc/self/stat', 'utf8');
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return (Number(fields[13]) + Number(fields[14])) / ticksASecond;
}
