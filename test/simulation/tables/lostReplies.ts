/**
 * Loses the first definite response to each write, so that the endpoint resends the write and its
 * leader recognizes it as a retry. Random faults do this to too few requests to cover their flags.
 */
import { ByteReader } from '../../../src/platform/bytes.ts';
import { readResponse } from '../../../src/services/requests/requestCodec.ts';
import type { Network } from '../network.ts';
import type { TrafficWatch } from '../traffic/trafficWatch.ts';

interface LostRepliesOptions {
  readonly network: Network;
  readonly traffic: Pick<TrafficWatch, 'requestListeners'>;
  /** The hosts of the endpoints. */
  readonly hosts: readonly string[];
  /** Selects the writes by their stored key. */
  readonly isAffected: (key: string) => boolean;
}

/** Returns the number of responses that were lost while `work` ran. */
export async function loseRepliesDuring(
  { network, traffic, hosts, isAffected }: LostRepliesOptions,
  work: () => Promise<unknown>,
): Promise<number> {
  /** Two connections may use the same request number, which merely loses another response. */
  const tokensById = new Map<number, string>();
  const lostTokens = new Set<string>();
  const shouldLose = (frame: Buffer): boolean => {
    const lostBefore = lostTokens.size;
    for (const reader = new ByteReader(frame); reader.remaining > 0;) {
      const { id, status } = readResponse(reader);
      const token = tokensById.get(id);
      if (token !== undefined && (status === 'ok' || status === 'failed')) lostTokens.add(token);
    }
    return lostTokens.size > lostBefore;
  };
  traffic.requestListeners.push(({ id, key, op }) => {
    if ('token' in op && isAffected(key)) tokensById.set(id, op.token);
  });
  network.interceptor = {
    refusesConnection: () => false,
    arrived: ({ to, frame, deliver }) =>
      hosts.includes(to) && shouldLose(frame) ? void network.reset(to) : deliver(frame),
  };
  await work();
  network.interceptor = undefined;
  return lostTokens.size;
}
