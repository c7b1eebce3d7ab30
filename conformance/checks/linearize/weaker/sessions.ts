/**
 * Checks session guarantees on each key separately (Terry et al., "Session guarantees for weakly
 * consistent replicated data", 1994). Each guarantee constrains the order of a key's versions:
 *
 * - read-your-writes: a session's writes come no later than the versions that it reads afterwards;
 * - monotonic reads: the versions that it read come no later than those that it reads afterwards;
 * - monotonic writes: its writes come before its later writes;
 * - writes follow reads: the versions that it read come before its later writes.
 *
 * These constraints are added to the known order of writes, which follows log positions if both
 * writes have one, and real time otherwise. The guarantees hold iff the resulting graph is acyclic,
 * because the store may have chosen any order that extends it. A read that several writes may have
 * served is left out of the graph, and its key is decided by search (sessionSearch.ts). For
 * guarantees across keys, see causal.ts.
 */
import { adjacency, components, type Arc } from '../../../base/collections/components.ts';
import { pushTo } from '../../../base/collections/groupBy.ts';
import { gap, type Gap } from '../../../base/verdict/findings.ts';
import { sessionGuarantees, type SessionGuarantee } from '../consistency.ts';
import { runSync } from '../coroutine.ts';
import { withFindings } from '../evidence.ts';
import { showValue } from '../../../base/text/showValue.ts';
import type { CheckedHistory, HistoryResult } from '../linearizability.ts';
import { requireOneOf, type Operation } from '../../../project/binding/operation.ts';
import { pathBetween } from '../transactions/transactionCycles.ts';
import { operationText } from '../../../results/history/operationText.ts';
import { findViolatingPairs } from './violatingPairs.ts';
import { SessionSearch, type KeyConstraints } from './sessionSearch.ts';
import {
  endOf,
  sessionAccounting,
  sessionsOf,
  versionsOf,
  withoutRetries,
  type Versions,
} from './versions.ts';

interface SessionViolation {
  readonly anomaly: string;
  readonly reason: string;
  readonly key: unknown;
  readonly operationsInvolved: readonly Operation[];
}

/**
 * Checks session guarantees on each key of a register history, whose keys start as `init`. Each
 * process is a session. Unsuccessful `cas` operations are ignored. Repeated values need a search,
 * which gives `unknown` after `limitMs` milliseconds (default: 10,000).
 */
export function searchSessions(
  history: readonly Operation[],
  guarantees: readonly SessionGuarantee[],
  init: unknown = null,
  options: { readonly limitMs?: number } = {},
): CheckedHistory {
  for (const each of guarantees) requireOneOf('session guarantee', each, sessionGuarantees);
  // Matches each read with the write that it read from. `false` allows repeated values.
  const versions = versionsOf(withoutRetries(history), false, init);
  const counts = { operations: history.length, steps: 0 };
  const found =
    findImpossibleRead(versions) ??
    findAmbiguousReadViolation(versions, guarantees) ??
    findOrderViolation(versions, guarantees);
  const result: HistoryResult =
    found === undefined
      ? { ...searchAmbiguousKeys(versions, guarantees, options.limitMs), ...counts }
      : { verdict: 'violation', ...counts, ...found };
  const accounting = sessionAccounting(`session=${guarantees.join(',')}`);
  const gaps = result.verdict === 'ok' ? vacuousGuaranteeGaps(versions, guarantees) : [];
  return runSync(withFindings(result, history, { ...accounting, gaps }));
}

/** The two accesses of a process to a key that each guarantee puts in order. */
const orderedAccesses: Readonly<Record<SessionGuarantee, string>> = {
  'read-your-writes': 'writes and then reads',
  'monotonic-reads': 'reads and then reads',
  'monotonic-writes': 'writes and then writes',
  'writes-follow-reads': 'reads and then writes',
};

/** Finds the guarantees that apply to no two operations. */
function vacuousGuaranteeGaps(
  { operations, sessions, keys, writes, candidateWriters }: Versions,
  guarantees: readonly SessionGuarantee[],
): Gap[] {
  // Sessions of one operation each have a gap already.
  if (sessions.length === operations.length) return [];
  const missing = new Set(guarantees.map((each) => orderedAccesses[each]));
  for (const session of sessions) {
    const keysByAccess = { reads: new Set<number>(), writes: new Set<number>() };
    for (const op of session) {
      if (missing.size === 0) return [];
      const accesses = (['reads', 'writes'] as const).filter((access) =>
        access === 'reads' ? candidateWriters[op] !== undefined : writes[op],
      );
      for (const [earlier, accessed] of Object.entries(keysByAccess)) {
        if (!accessed.has(keys[op]!)) continue;
        for (const later of accesses) missing.delete(`${earlier} and then ${later}`);
      }
      for (const access of accesses) keysByAccess[access].add(keys[op]!);
    }
  }
  // A user who asks for all guarantees needs no workload for each.
  if (guarantees.length === sessionGuarantees.length && missing.size < guarantees.length) return [];
  const next = 'Let each client read and write the same keys, and record it as one process.';
  return guarantees
    .filter((name) => missing.has(orderedAccesses[name]))
    .map((name) => {
      const text = `${name} could not fail: no process ${orderedAccesses[name]} the same key`;
      return gap('nothing-checked', text, { name, next });
    });
}

/**
 * Decides the keys that have an ambiguous read, which is one that several writes may have served.
 * Such a read has no `source`.
 */
export function searchAmbiguousKeys(
  versions: Versions,
  guarantees: readonly SessionGuarantee[],
  limitMs = 10_000,
): Omit<HistoryResult, 'operations' | 'steps'> {
  // Monotonic writes alone do not constrain reads.
  if (guarantees.every((each) => each === 'monotonic-writes')) return { verdict: 'ok' };
  const { operations, keys, candidateWriters, source } = versions;
  const deadlineMs = performance.now() + limitMs;
  const byKey = new Map<number, number[]>();
  keys.forEach((key, op) => pushTo(byKey, key, op));
  for (const members of byKey.values()) {
    const ambiguousRead = members.find(
      (op) => candidateWriters[op] !== undefined && source[op] === undefined,
    );
    if (ambiguousRead === undefined) continue;
    const search = new SessionSearch(versions, constraintsOf(versions, members, guarantees));
    const verdict = search.run(deadlineMs);
    if (verdict === 'ok') continue;
    const read = operations[search.blockedRead] ?? operations[ambiguousRead]!;
    const { key } = read;
    if (verdict === 'unknown') {
      const reason = `time limit reached while ordering the writes to ${showValue(key)}: raise the limit, or write unique values`;
      return { verdict, key, reason, spent: 'time' };
    }
    const anomaly = guarantees.join(' and ');
    const reason = `${anomaly} is broken: no order of the writes explains ${operationText(read)} together with the other reads`;
    return { verdict, key, anomaly, reason, operationsInvolved: [read] };
  }
  return { verdict: 'ok' };
}

/**
 * Builds a graph like that of `findOrderViolation`, except that each read has its own node instead
 * of sharing the node of the write that it read from. Reads that no write explains (`source` is -2)
 * are left out.
 */
function constraintsOf(
  versions: Versions,
  members: readonly number[],
  guarantees: readonly SessionGuarantee[],
): KeyConstraints {
  const graph = new VersionGraph(2 * members.length);
  const operations = members.map((op) => versions.operations[op] as Operation);
  const writes: Write[] = [];
  for (const session of sessionsOf(operations)) {
    const chains = chainsOf(graph);
    for (const index of session) {
      const [op, operation] = [members[index] as number, operations[index] as Operation];
      const isRead = versions.candidateWriters[op] !== undefined && versions.source[op] !== -2;
      if (isRead) addRead(chains, 2 * index + 1, operation);
      if (versions.writes[op] !== true) continue;
      addWrite(chains, 2 * index, operation);
      writes.push({ version: 2 * index, operation });
    }
  }
  addWriteOrder(graph, writes);
  return { members, size: graph.size, arcs: graph.arcs([...knownOrderCauses, ...guarantees]) };
}

/**
 * Finds a read of a value that was never written, or was written only after the read ended. The
 * `source` of such a read is -2.
 */
function findImpossibleRead({
  operations,
  candidateWriters,
  source,
}: Versions): SessionViolation | undefined {
  const op = source.indexOf(-2);
  const read = operations[op];
  if (read === undefined) return undefined;
  const write = operations[candidateWriters[op]?.writers.find((each) => each !== op) ?? -1];
  const isFutureRead = write !== undefined;
  const description = isFutureRead
    ? `what ${operationText(write)} wrote only later`
    : 'a value that was never written';
  return {
    anomaly: isFutureRead ? 'future' : 'phantom',
    reason: `${operationText(read)} returns ${description}`,
    key: read.key,
    operationsInvolved: isFutureRead ? [read, write] : [read],
  };
}

/** Finds a violation by an ambiguous read, which the version graph leaves out. */
function findAmbiguousReadViolation(
  versions: Versions,
  guarantees: readonly SessionGuarantee[],
): SessionViolation | undefined {
  const { operations, candidateWriters, source } = versions;
  const ambiguousReads = new Set(
    operations.filter((_, op) => candidateWriters[op] && source[op] === undefined),
  );
  if (ambiguousReads.size === 0) return undefined;
  const pair = findViolatingPairs(versions).find(
    ({ guarantee, later }) => guarantees.includes(guarantee) && ambiguousReads.has(later),
  );
  if (pair === undefined) return undefined;
  const { guarantee, earlier, later } = pair;
  const step = `${operationText(earlier)} ${causePhrases[guarantee]} ${operationText(later)}`;
  return {
    anomaly: guarantee,
    reason: `${guarantee} is broken: ${step}, and that value is older, no matter which write produced it`,
    key: later.key,
    operationsInvolved: [earlier, later],
  };
}

const knownOrderCauses: readonly ArcCause[] = ['initial', 'position', 'real time'];

/**
 * Finds a cycle which shows that no version order satisfies the guarantees. If a single guarantee
 * suffices for a cycle, only that one is named.
 */
export function findOrderViolation(
  versions: Versions,
  guarantees: readonly SessionGuarantee[],
): SessionViolation | undefined {
  // The graph has a node for each operation, followed by one for the initial version of each key.
  const lastKey = versions.keys.reduce((highest, key) => Math.max(highest, key), 0);
  const graph = new VersionGraph(versions.operations.length + lastKey + 1);
  addKnownOrder(graph, versions);
  for (const session of versions.sessions) addSession(graph, versions, session);
  const combinedCycle = graph.findCycle([...knownOrderCauses, ...guarantees]);
  if (combinedCycle === undefined) return undefined;
  for (const subset of [[], ...guarantees.map((each) => [each])]) {
    const cycle = graph.findCycle([...knownOrderCauses, ...subset]);
    if (cycle !== undefined) return cycleViolation(subset, cycle);
  }
  return cycleViolation(guarantees, combinedCycle);
}

function cycleViolation(
  guarantees: readonly SessionGuarantee[],
  cycle: readonly VersionArc[],
): SessionViolation {
  const operationsInvolved = [...new Set(cycle.flatMap(({ evidence }) => [...evidence]))];
  const steps = cycle.map(({ cause, evidence: [one, other] }) => {
    if (other === undefined) return `${operationText(one)} overwrites the initial value`;
    return `${operationText(one)} ${causePhrases[cause]} ${operationText(other)}`;
  });
  const names = guarantees.join(' and ');
  const description =
    names === '' ? 'log positions and timestamps contradict each other' : `${names} is broken`;
  return {
    anomaly: names === '' ? 'no-version-order' : names,
    reason: `${description}: ${steps.join('; ')}`,
    key: operationsInvolved[0]?.key,
    operationsInvolved,
  };
}

const causePhrases = {
  'read-your-writes': 'is written, and later its session reads',
  'monotonic-reads': 'is read, and later its session reads',
  'monotonic-writes': 'is written, and later its session writes',
  'writes-follow-reads': 'is read, and later its session writes',
  position: 'has a lower log position than',
  'real time': 'ended before',
  initial: 'precedes',
} as const;

/** A read's `source` is -1 if it returned the initial value, and -2 if no write explains it. */
function addSession(graph: VersionGraph, versions: Versions, session: readonly number[]): void {
  const { operations, keys, writes, source } = versions;
  const byKey = new Map<number, Record<SessionGuarantee, Chain>>();
  for (const op of session) {
    const [operation, key, from] = [operations[op] as Operation, keys[op] as number, source[op]];
    const chains = byKey.get(key) ?? chainsOf(graph);
    byKey.set(key, chains);
    if (from !== undefined && from !== -2) {
      addRead(chains, from === -1 ? operations.length + key : from, operation);
    }
    if (writes[op] === true) addWrite(chains, op, operation);
  }
}

function addRead(
  chains: Record<SessionGuarantee, Chain>,
  version: number,
  operation: Operation,
): void {
  chains['read-your-writes'].addSuccessor(version, operation);
  chains['monotonic-reads'].addSuccessor(version, operation);
  chains['monotonic-reads'].addPredecessor(version, operation);
  chains['writes-follow-reads'].addPredecessor(version, operation);
}

function addWrite(
  chains: Record<SessionGuarantee, Chain>,
  version: number,
  operation: Operation,
): void {
  chains['monotonic-writes'].addSuccessor(version, operation);
  chains['writes-follow-reads'].addSuccessor(version, operation);
  // A write of unknown outcome may take effect after the session's later operations, or never.
  if (operation.status !== 'ok') return;
  chains['read-your-writes'].addPredecessor(version, operation);
  chains['monotonic-writes'].addPredecessor(version, operation);
}

function chainsOf(graph: VersionGraph): Record<SessionGuarantee, Chain> {
  return {
    'read-your-writes': graph.chain('read-your-writes'),
    'monotonic-reads': graph.chain('monotonic-reads'),
    'monotonic-writes': graph.chain('monotonic-writes'),
    'writes-follow-reads': graph.chain('writes-follow-reads'),
  };
}

interface Write {
  readonly version: number;
  readonly operation: Operation;
}

function addKnownOrder(graph: VersionGraph, { operations, keys, writes }: Versions): void {
  const byKey = new Map<number, Write[]>();
  operations.forEach((operation, version) => {
    if (writes[version] !== true) return;
    const key = keys[version] as number;
    pushTo(byKey, key, { version, operation });
  });
  for (const [key, writesOfKey] of byKey) {
    const initialChain = graph.chain('initial');
    initialChain.addPredecessor(operations.length + key, undefined);
    for (const { version, operation } of writesOfKey) initialChain.addSuccessor(version, operation);
    addWriteOrder(graph, writesOfKey);
  }
}

function addWriteOrder(graph: VersionGraph, writes: readonly Write[]): void {
  const withPosition = writes.filter(({ operation }) => operation.position !== undefined);
  const withoutPosition = writes.filter(({ operation }) => operation.position === undefined);
  addOrder(graph.chain('position'), { earlier: withPosition, later: withPosition }, byPosition);
  // Real time orders two writes only if at least one of them has no log position.
  addOrder(graph.chain('real time'), { earlier: withoutPosition, later: writes }, byTime);
  addOrder(graph.chain('real time'), { earlier: withPosition, later: withoutPosition }, byTime);
}

/**
 * A measure by which to order writes: one precedes another if its `end` is below the other's
 * `begin`.
 */
interface OrderMeasure {
  readonly begin: (write: Operation) => number;
  readonly end: (write: Operation) => number;
}

const positionOf = ({ position }: Operation): number => position as number;
const byPosition: OrderMeasure = { begin: positionOf, end: positionOf };
const byTime: OrderMeasure = { begin: ({ invoke }) => invoke, end: endOf };

function addOrder(
  chain: Chain,
  { earlier, later }: Record<'earlier' | 'later', readonly Write[]>,
  { begin, end }: OrderMeasure,
): void {
  const completedWrites = earlier
    .filter(({ operation }) => end(operation) < Infinity)
    .sort((a, b) => end(a.operation) - end(b.operation));
  let next = 0;
  for (const { version, operation } of [...later].sort(
    (a, b) => begin(a.operation) - begin(b.operation),
  )) {
    for (; next < completedWrites.length; next += 1) {
      const before = completedWrites[next] as Write;
      if (end(before.operation) >= begin(operation)) break;
      chain.addPredecessor(before.version, before.operation);
    }
    chain.addSuccessor(version, operation);
  }
}

type ArcCause = SessionGuarantee | 'position' | 'real time' | 'initial';

/** Version `from` precedes version `to`. */
interface VersionArc extends Arc {
  readonly cause: ArcCause;
  /** The operations that imply this arc. */
  readonly evidence: readonly [Operation, Operation] | readonly [Operation];
}

interface ChainArc extends Arc {
  readonly cause: ArcCause;
  /**
   * The operation that wrote or read the version at one end of the arc. Undefined between two link
   * nodes, and for the initial version.
   */
  readonly operation: Operation | undefined;
}

/** Adds ordering constraints with one cause to a `VersionGraph`. */
interface Chain {
  /**
   * Orders the version no later than every version that is passed to `addSuccessor` from now on.
   */
  addPredecessor(version: number, operation: Operation | undefined): void;
  addSuccessor(version: number, operation: Operation): void;
}

/**
 * The known order of versions. Each constraint says that all versions seen so far come no later
 * than some version. A chain of link nodes expresses that in a linear rather than quadratic number
 * of arcs. A path from a version through links back to itself is harmless: the constraints are
 * contradictory iff a cycle contains two versions.
 */
class VersionGraph {
  readonly #versionCount: number;
  readonly #arcs: ChainArc[] = [];
  #size: number;

  /** Nodes below `versions` are versions, and the rest are links. */
  constructor(versions: number) {
    this.#versionCount = versions;
    this.#size = versions;
  }

  get size(): number {
    return this.#size;
  }

  arcs(causes: readonly ArcCause[]): ChainArc[] {
    return this.#arcs.filter(({ cause }) => causes.includes(cause));
  }

  chain(cause: ArcCause): Chain {
    let link: number | undefined;
    return {
      addPredecessor: (version, operation) => {
        const to = this.#size;
        this.#size += 1;
        if (link !== undefined) this.#arcs.push({ from: link, to, cause, operation: undefined });
        this.#arcs.push({ from: version, to, cause, operation });
        link = to;
      },
      addSuccessor: (version, operation) => {
        if (link !== undefined) this.#arcs.push({ from: link, to: version, cause, operation });
      },
    };
  }

  /**
   * Finds a cycle of versions in which each must precede the next, using only arcs with these
   * causes.
   */
  findCycle(causes: readonly ArcCause[]): VersionArc[] | undefined {
    const arcs = this.arcs(causes);
    for (const members of components(this.#size, arcs)) {
      const versions = new Set(members.filter((node) => node < this.#versionCount));
      if (versions.size < 2) continue;
      const outgoing = adjacency(this.#size, arcs);
      const [start] = versions;
      const isOther = (node: number): boolean => node !== start && versions.has(node);
      const forward = pathBetween(start as number, isOther, outgoing) as ChainArc[];
      const backward = pathBetween(
        (forward.at(-1) as ChainArc).to,
        (node) => node === start,
        outgoing,
      );
      return this.#withoutLinks([...forward, ...(backward as ChainArc[])]);
    }
    return undefined;
  }

  #withoutLinks(path: readonly ChainArc[]): VersionArc[] {
    const arcsFromVersions = path.filter(({ from }) => from < this.#versionCount);
    const arcsToVersions = path.filter(({ to }) => to < this.#versionCount);
    return arcsFromVersions.map(({ from, cause, operation: earlier }, index) => {
      const { to, operation } = arcsToVersions[index] as ChainArc;
      const later = operation as Operation;
      return { from, to, cause, evidence: earlier === undefined ? [later] : [earlier, later] };
    });
  }
}
