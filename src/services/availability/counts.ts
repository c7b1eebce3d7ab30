/**
 * Counts of requests and failures, separately for reads and writes, and the resulting availability.
 */
export const kinds = ['read', 'write'] as const;
export type Kind = (typeof kinds)[number];

export interface Count {
  requests: number;
  /** The requests that failed through the fault of the service. */
  failed: number;
}

export type Counts = Record<Kind, Count>;

/** The pseudo table name under which all requests are counted. */
export const wholeService = '';

export const zeroCounts = (): Counts => ({
  read: { requests: 0, failed: 0 },
  write: { requests: 0, failed: 0 },
});

export function addTo(sum: Counts, more: Counts): void {
  for (const kind of kinds) {
    sum[kind].requests += more[kind].requests;
    sum[kind].failed += more[kind].failed;
  }
}

export const sumKinds = ({ read, write }: Counts): Count => ({
  requests: read.requests + write.requests,
  failed: read.failed + write.failed,
});

/**
 * A period without requests counts as fully available, as in DynamoDB's service level agreement.
 */
export const availabilityOf = ({ requests, failed }: Count): number =>
  requests === 0 ? 1 : (requests - failed) / requests;

/** Rounds down, so that 100 % appears only if nothing has failed. */
export function formatPercent(fraction: number): string {
  const steps = fraction < 0.999 ? 100 : 1_000;
  return `${Math.floor(fraction * 100 * steps + 1e-7) / steps} %`;
}
