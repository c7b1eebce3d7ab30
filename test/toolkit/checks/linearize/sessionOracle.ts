/**
 * Brute-force checkers of session guarantees and staleness for one key. They try every order of the
 * writes and every source of each read, that is, every write whose value the read may have
 * returned.
 */
import type { Operation, SessionGuarantee } from '../../../../conformance/history.ts';

/** A write, or null for the initial version. */
type Version = Operation | null;

const isWrite = ({ op }: Operation): boolean => op !== 'get';
const isRead = ({ op, status }: Operation): boolean =>
  status === 'ok' && (op === 'get' || op === 'cas');
const writtenValue = ({ op, value }: Operation): unknown =>
  op === 'cas' ? (value as unknown[])[1] : value;
const readValue = ({ op, value, result }: Operation): unknown =>
  op === 'cas' ? (value as unknown[])[0] : result;

/**
 * Whether `one` certainly precedes `other`: by log position if both have one, else in real time.
 */
function isOlder(one: Version, other: Operation): boolean {
  if (one === null) return true;
  if (one.position !== undefined && other.position !== undefined)
    return one.position < other.position;
  return (one.return ?? Infinity) < other.invoke;
}

function matchingVersions(history: readonly Operation[], read: Operation): Version[] {
  const writes = history.filter(
    (each) =>
      isWrite(each) &&
      writtenValue(each) === readValue(read) &&
      each.invoke <= (read.return as number),
  );
  return readValue(read) === null ? [null, ...writes] : writes;
}

/**
 * The versions that `read` may have seen. The operations of each process must appear in `history`
 * in program order, without overlapping.
 */
function sourcesOf(history: readonly Operation[], read: Operation): Version[] {
  const laterInProcess = history
    .slice(history.indexOf(read))
    .filter(({ process }) => process === read.process);
  return matchingVersions(history, read).filter(
    (each) => each === null || !laterInProcess.includes(each),
  );
}

/** For each read, the number of versions that it may have seen. */
export function sourceCounts(history: readonly Operation[]): number[] {
  return history.filter(isRead).map((read) => sourcesOf(history, read).length);
}

function versionOrders(writes: readonly Operation[]): Operation[][] {
  if (writes.length === 0) return [[]];
  return writes.flatMap((first) => {
    const rest = writes.filter((each) => each !== first);
    if (rest.some((each) => isOlder(each, first))) return [];
    return versionOrders(rest).map((order) => [first, ...order]);
  });
}

/** Every way to assign each read one of the versions that it may have seen. */
function sourceAssignments(history: readonly Operation[]): Map<Operation, Version>[] {
  let assignments = [new Map<Operation, Version>()];
  for (const read of history.filter(isRead)) {
    const sources = sourcesOf(history, read);
    assignments = assignments.flatMap((chosen) =>
      sources.map((each) => new Map(chosen).set(read, each)),
    );
  }
  return assignments;
}

type Pair = [earlier: Version | undefined, later: Version | undefined];

/**
 * The pairs of versions that a guarantee orders. An element is undefined if its operation does not
 * read or write as the guarantee requires.
 */
function pairsOf(
  history: readonly Operation[],
  guarantee: SessionGuarantee,
  sourceOfRead: ReadonlyMap<Operation, Version>,
): Pair[] {
  return history.flatMap((one, at) =>
    history.slice(at).flatMap((other): Pair[] => {
      // A cas is paired with itself, because it reads and then writes.
      if (one.process !== other.process || (one === other && guarantee !== 'writes-follow-reads'))
        return [];
      const earlierWrite = isWrite(one) && one.status === 'ok' ? one : undefined;
      const laterWrite = isWrite(other) ? other : undefined;
      const pairs: Record<SessionGuarantee, Pair> = {
        'read-your-writes': [earlierWrite, sourceOfRead.get(other)],
        'monotonic-reads': [sourceOfRead.get(one), sourceOfRead.get(other)],
        'monotonic-writes': [earlierWrite, laterWrite],
        'writes-follow-reads': [sourceOfRead.get(one), laterWrite],
      };
      return [pairs[guarantee]];
    }),
  );
}

export function guaranteesHold(
  history: readonly Operation[],
  guarantees: readonly SessionGuarantee[],
): boolean {
  const orders: Version[][] = versionOrders(history.filter(isWrite));
  return sourceAssignments(history).some((sourceOfRead) => {
    const pairs = guarantees.flatMap((each) => pairsOf(history, each, sourceOfRead));
    return orders.some((order) =>
      pairs.every(
        ([a, b]) => a === undefined || b === undefined || order.indexOf(a) <= order.indexOf(b),
      ),
    );
  });
}

/**
 * The largest staleness of any read: the time from the completion of a newer write to the read's
 * invocation. A read that may have seen several versions counts with the freshest one.
 */
export function worstStaleness(history: readonly Operation[]): number {
  const completedWrites = history.filter((each) => isWrite(each) && each.status === 'ok');
  const stalenessOf = (read: Operation): number => {
    const candidates = matchingVersions(history, read).map((version) => {
      const newer = completedWrites.filter((write) => isOlder(version, write));
      return Math.max(0, ...newer.map((write) => read.invoke - (write.return as number)));
    });
    // A read that matches no version exceeds every bound.
    return Math.min(...candidates);
  };
  return Math.max(0, ...history.filter(({ op }) => op === 'get').map(stalenessOf));
}
