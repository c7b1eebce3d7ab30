import type { Operation } from '../context.ts';

const cacheMinutes = 1_440;

/** Returns the endpoint that the client is already using. */
export const describeEndpoints: Operation = (_, { host }) => ({
  Endpoints: [{ Address: host, CachePeriodInMinutes: cacheMinutes }],
});
