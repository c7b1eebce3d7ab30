/** A client that reads a whole stream as AWS documents it, with each shard after its parent. */
type Json = Readonly<Record<string, unknown>>;

export interface ChangeRecord<Item> {
  readonly eventID: string;
  readonly eventName: string;
  readonly dynamodb: { readonly Keys: Item; readonly OldImage?: Item; readonly NewImage?: Item };
}

interface Shard {
  readonly ShardId: string;
  readonly ParentShardId?: string;
}

export class StreamReader<Item> {
  readonly records: ChangeRecord<Item>[] = [];
  readonly #ask: (operation: string, request: object) => Promise<Json>;
  readonly #arn: string;
  /**
   * The next iterator of each shard. An entry whose value is undefined marks a shard that has been
   * read to its end.
   */
  readonly #iterators = new Map<string, unknown>();

  /** `ask` must retry until it gets a response. */
  constructor(ask: (operation: string, request: object) => Promise<Json>, arn: string) {
    this.#ask = ask;
    this.#arn = arn;
  }

  #isFinished(shard: string): boolean {
    return this.#iterators.has(shard) && this.#iterators.get(shard) === undefined;
  }

  /**
   * Reads one page from each shard whose parent is finished, newest shard first. Returns false if
   * there was nothing new.
   */
  async poll(Limit: number): Promise<boolean> {
    const { StreamDescription } = await this.#ask('DescribeStream', { StreamArn: this.#arn });
    let hasProgressed = false;
    for (const { ShardId, ParentShardId } of (
      StreamDescription as { Shards: Shard[] }
    ).Shards.toReversed()) {
      if (
        this.#isFinished(ShardId) ||
        (ParentShardId !== undefined && !this.#isFinished(ParentShardId))
      )
        continue;
      const iteratorRequest = { StreamArn: this.#arn, ShardId, ShardIteratorType: 'TRIM_HORIZON' };
      const ShardIterator =
        this.#iterators.get(ShardId) ??
        (await this.#ask('GetShardIterator', iteratorRequest))['ShardIterator'];
      const page = await this.#ask('GetRecords', { ShardIterator, Limit });
      const records = page['Records'] as ChangeRecord<Item>[];
      this.records.push(...records);
      this.#iterators.set(ShardId, page['NextShardIterator']);
      hasProgressed ||= records.length > 0 || this.#isFinished(ShardId);
    }
    return hasProgressed;
  }

  /**
   * Checks a stream that has both images. Each record's old image must equal the item's previous
   * new image, and the last images must equal the table.
   */
  judge(table: readonly Item[]): string | undefined {
    const items = new Map<string, string | undefined>();
    for (const { dynamodb } of this.records) {
      const [key, oldImage] = [JSON.stringify(dynamodb.Keys), JSON.stringify(dynamodb.OldImage)];
      if (oldImage !== items.get(key))
        return `a stream record has the old image ${oldImage}, but the previous new image was ${items.get(key)}`;
      items.set(key, JSON.stringify(dynamodb.NewImage));
    }
    const fromStream = [...items.values()].filter(Boolean).map(String).sort().join();
    const fromTable = table
      .map((item) => JSON.stringify(item))
      .sort()
      .join();
    return fromStream === fromTable
      ? undefined
      : `the stream ends with ${fromStream}, and the table has ${fromTable}`;
  }
}
