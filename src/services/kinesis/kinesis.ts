/**
 * The service that a region's config names for Kinesis destinations. What must hold: nothing but the name of a data
 * stream comes from a client; requests are bounded in time. Credentials come from where they usually do.
 */
import type { KinesisClient, KinesisClientConfig } from '@aws-sdk/client-kinesis';
import { realClock } from '../../world/clock.ts';
import type { KinesisConfig } from '../region/regionConfig.ts';

export interface KinesisRecord {
  readonly PartitionKey: string;
  readonly Data: Uint8Array;
}

/** Both throw `KinesisFailed`. */
export interface Kinesis {
  /** Whether there is such a data stream. */
  check(stream: string): Promise<void>;
  /** Gives those that were not taken, as by a shard that has too much to do. */
  put(stream: string, records: readonly KinesisRecord[]): Promise<readonly KinesisRecord[]>;
  close(): void;
}

/** `code`: all that clients are told of it. */
export class KinesisFailed extends Error {
  override readonly name = 'KinesisFailed';
  readonly code: string;

  constructor(code: string, options?: ErrorOptions) {
    super(`Kinesis request failed: ${code}`, options);
    this.code = code;
  }
}

const answerMs = 10_000;
/** Where the service is at hand a region need not be named. */
const anyRegion = 'us-east-1';

/** The client is loaded when it is first needed: it takes its time and memory. */
async function clientOf({ endpoint, region = anyRegion }: KinesisConfig): Promise<KinesisClient> {
  const { KinesisClient } = await import('@aws-sdk/client-kinesis');
  const { NodeHttpHandler } = await import('@smithy/node-http-handler');
  // It would speak HTTP/2, which only subscriptions need, and few other servers have.
  const config: KinesisClientConfig = {
    region,
    maxAttempts: 1,
    requestHandler: new NodeHttpHandler(),
  };
  return new KinesisClient({ ...config, ...(endpoint !== undefined && { endpoint }) });
}

export function kinesisAt(config: KinesisConfig): Kinesis {
  let client: Promise<KinesisClient> | undefined;
  const asked = async <T>(
    ask: (client: KinesisClient, abortSignal: AbortSignal) => Promise<T>,
  ): Promise<T> => {
    const made = await (client ??= clientOf(config));
    const late = new AbortController();
    const timer = realClock.after(answerMs, () => late.abort());
    try {
      return await ask(made, late.signal);
    } catch (cause) {
      const { code, name } = cause as NodeJS.ErrnoException;
      throw new KinesisFailed(late.signal.aborted ? 'no answer' : (code ?? name), { cause });
    } finally {
      timer.cancel();
    }
  };
  return {
    async check(StreamName) {
      const { DescribeStreamSummaryCommand } = await import('@aws-sdk/client-kinesis');
      const describe = new DescribeStreamSummaryCommand({ StreamName });
      await asked((made, abortSignal) => made.send(describe, { abortSignal }));
    },
    async put(StreamName, records) {
      const { PutRecordsCommand } = await import('@aws-sdk/client-kinesis');
      const put = new PutRecordsCommand({ StreamName, Records: [...records] });
      const { Records = [] } = await asked((made, abortSignal) => made.send(put, { abortSignal }));
      return records.filter((_, i) => Records[i]?.SequenceNumber === undefined);
    },
    close() {
      client?.then((made) => made.destroy()).catch(() => undefined);
    },
  };
}
