/** Lets a stream be read again, as a file can be, if its form turns out to differ from its start. */
import { HistoryError } from '../../../base/errors/historyError.ts';

/** A longer stream is not kept, so that it takes no more memory than a file. */
const keptBytesMax = 16 * 2 ** 20;

export class StreamTooLong extends HistoryError {}

/** Each call of the result starts at the first byte. The first must be read to its end. */
export function replayable(
  source: AsyncIterable<Uint8Array>,
  name: string,
): () => AsyncIterable<Uint8Array> {
  const kept: Uint8Array[] = [];
  let bytes = 0;
  let isFirst = true;
  return async function* () {
    if (!isFirst) {
      if (bytes <= keptBytesMax) return yield* kept;
      const problem = 'the stream must be read twice to decide its form, but is too long to keep';
      throw new StreamTooLong(`${name}: ${problem}: save it as a file, or declare it with --form`);
    }
    isFirst = false;
    for await (const chunk of source) {
      bytes += chunk.length;
      if (bytes <= keptBytesMax) kept.push(chunk);
      else kept.length = 0;
      yield chunk;
    }
  };
}
