/** Which replica of a group a node holds as it starts: what its log says, or the config as the region begins. */
import type { GroupConfig } from '../region/regionConfig.ts';
import type { HostingOptions } from './hostingOptions.ts';

/** '': none. */
export function namedReplica(
  { storage, node, own }: HostingOptions,
  { number, members }: GroupConfig,
  fresh: boolean,
): string {
  const named = storage.replicaOf(number);
  if (named !== undefined) return named;
  // A disk that has forgotten groups begins no region, whatever it is told: it may have lost this member.
  const begins = fresh && own?.hasForgotten !== true;
  // A log of the time when it did not say whose it is.
  const known = begins || storage.holds(number);
  return (known && members.find((member) => member.node === node)?.replica) || '';
}
