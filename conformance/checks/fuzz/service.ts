/**
 * The clients and the operator of a healed cluster. They ask for as little as possible, because each
 * new entry makes a leader send again, which would hide that it never retries by itself.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Random } from '../../base/runtime/random.ts';
import type { ClientOperation, ClusterRun } from './clusterRun.ts';
import { configurationOf, leaderAmong, termOf } from './membership.ts';
import type { ClusterEvent, EventChoice } from './network.ts';
import { hasFailover, promisesToSurvive } from './outages.ts';
import type { ProgressPromise } from './promises.ts';
import type { Description } from './protocol.ts';
import type { View } from './rules.ts';
import type { Suspicion } from './suspicion.ts';

/** A client gives up on an unanswered call after this many rounds. */
const retryRounds = 6;
/** A library may refuse many changes for good reasons, so the operator tries the next one sooner. */
const changeRetryRounds = 2;
/** The change by which an application ends a joint configuration, if the library does not. */
const leaveJoint = 'leaveJoint';

export function convergingFields(
  { converge }: Pick<Description, 'converge'>,
  view: View,
): readonly string[] {
  return converge ?? ['applied', 'commit'].filter((field) => field in view).slice(0, 1);
}

export const choicesOf = (run: ClusterRun, ...types: ClusterEvent['type'][]): EventChoice[] =>
  run.setup.network.choices.filter(({ event }) => types.includes(event.type));

/** Takes the first choice that applies, and rotates the list so that the next call starts after it. */
export async function takeInTurn(
  run: ClusterRun,
  choices: EventChoice[],
  isAllowed: (event: ClusterEvent) => boolean = () => true,
): Promise<EventChoice | undefined> {
  for (let tries = choices.length; tries > 0; tries -= 1) {
    const choice = choices.shift()!;
    choices.push(choice);
    if (isAllowed(choice.event) && (await run.takeIfPossible(choice))) return choice;
  }
  return undefined;
}

interface Change {
  readonly before: string;
  readonly choices: EventChoice[];
  accepted: number;
  retryAt: number;
}

export class Service {
  readonly #description: Description;
  readonly #fields: readonly string[];
  /** Whether any majority is meant to serve, and not only a fixed primary. */
  readonly #hasFailover: boolean;
  readonly #writes: EventChoice[];
  /** Only the calls from these indexes of the history on count. */
  #writesFrom: number;
  #readsFrom: number;
  #writeAt = 0;
  #readAt = 0;
  #readAttempts = 0;
  /** For each write, the leader and the terms when it was submitted. */
  readonly #reigns = new Map<ClientOperation, string>();
  /** The nodes that accepted their latest read. */
  readonly #readers = new Set<string>();
  /** The change of membership that is awaited. */
  #change: Change | undefined;
  /** Nothing is asked of these nodes, nor a change of membership, which might wait for them. */
  excused: readonly string[] = [];
  readonly #run: ClusterRun;
  readonly #suspicion: Suspicion;

  constructor(run: ClusterRun, suspicion: Suspicion) {
    this.#run = run;
    this.#suspicion = suspicion;
    const [view] = run.views.values();
    this.#description = run.setup.nodes.description;
    this.#fields = convergingFields(this.#description, view!);
    this.#hasFailover =
      hasFailover(this.#description, view!) || promisesToSurvive(this.#description, view!);
    this.#writes = choicesOf(run, 'write');
    this.#writesFrom = this.#readsFrom = run.history.length;
  }

  get servedWrite(): ClientOperation | undefined {
    const calls = this.#run.history.slice(this.#writesFrom);
    return calls.find(({ op, status }) => op === 'write' && status === 'ok');
  }

  /** A Raft without a no-op commits the entries of earlier terms only together with a new one. */
  get isWriteOutdated(): boolean {
    const { servedWrite } = this;
    return servedWrite !== undefined && this.#reigns.get(servedWrite) !== this.#reign;
  }

  /** The members that are up and apply writes. */
  get replicas(): readonly string[] {
    const { members, witnesses } = this.#suspicion.configuration;
    const up = members.filter(this.#isJudged);
    const replicas = up.filter((node) => !witnesses.includes(node));
    return [replicas, up, members].find(({ length }) => length > 0)!;
  }

  /** Changes whenever an election advances, or a replica gets closer to the others. */
  get states(): string {
    const views = this.replicas.map((node) => this.#run.views.get(node)!);
    return JSON.stringify([
      this.#reign,
      views.map((view) => this.#fields.map((field) => view[field])),
    ]);
  }

  demandWrite(): void {
    this.#writesFrom = this.#run.history.length;
    this.#writeAt = 0;
  }

  demandReads(): void {
    this.#readsFrom = this.#run.history.length;
    this.#readAt = 0;
    this.#readAttempts = 0;
    this.#readers.clear();
  }

  /** Some change must take effect, unless the nodes accept none. */
  demandChange(random: Random): void {
    const { nodes, changes } = this.#description;
    const { network } = this.#run.setup;
    const choices = nodes.flatMap((node) => changes.flatMap((name) => network.changes(node, name)));
    const before = this.#membership;
    this.#change = { before, choices: random.shuffled(choices), accepted: 0, retryAt: 0 };
  }

  retrySoon(): void {
    this.#writeAt = 0;
  }

  async leaveJointConfiguration(leader: string): Promise<void> {
    if (!this.#description.changes.includes(leaveJoint)) return;
    if (this.#suspicion.configuration.outgoingVoters.length === 0) return;
    await takeInTurn(this.#run, [...this.#run.setup.network.changes(leader, leaveJoint)]);
  }

  /** Makes the calls that are due. */
  async call(round: number): Promise<void> {
    const run = this.#run;
    const change = this.#change;
    if (change !== undefined && this.excused.length === 0) await this.#propose(change, round);
    if (!this.#isWritten && round >= this.#writeAt) {
      const reign = this.#reign;
      if (!(await takeInTurn(run, this.#writes))) return;
      this.#reigns.set(run.history.at(-1)!, reign);
      this.#writeAt = round + retryRounds;
    } else if (this.#isWritten && round >= this.#readAt && this.#readProblem !== undefined) {
      await this.#read();
      // A fixed interval might always miss the time during which a lease is valid.
      this.#readAt = round + 1 + ((this.#readAttempts += 1) % retryRounds);
    }
  }

  /** Completes the sentence "the nodes still…". Undefined if they have done all that is asked. */
  get problem(): string | undefined {
    const change = this.#change;
    if (!this.#isWritten) return 'acknowledge no write';
    if (this.#lacksLeader) return 'have no leader';
    if (change !== undefined && this.excused.length === 0)
      return `have carried out none of ${change.accepted} changes of membership`;
    return (
      this.#convergenceProblem ?? this.#membershipProblem ?? this.#readProblem ?? this.#callProblem
    );
  }

  /** The promise without which `problem` would be none. */
  get awaitedPromise(): ProgressPromise | undefined {
    const { problem } = this;
    if (this.#lacksLeader) return 'leader';
    if (problem === undefined || problem !== this.#readProblem) return undefined;
    return this.#isReadServed ? 'answers' : 'reads';
  }

  get awaitsOnlyOpenCalls(): boolean {
    const { problem } = this;
    return problem !== undefined && problem === this.#callProblem;
  }

  /** The replicas that differ in a field from the one that has got furthest. */
  differingIn(field: string): string[] {
    const { replicas } = this;
    // The order of an object's keys does not matter.
    const valueAt = (node: string): unknown => this.#run.views.get(node)![field] ?? null;
    const unlike = (model: string): string[] =>
      replicas.filter((node) => !isDeepStrictEqual(valueAt(node), valueAt(model)));
    if (unlike(replicas[0]!).length === 0) return [];
    const sizeAt = (node: string): number => {
      const value = valueAt(node);
      return typeof value === 'number' ? value : JSON.stringify(value).length;
    };
    return unlike(replicas.toSorted((a, b) => sizeAt(b) - sizeAt(a))[0]!);
  }

  readonly #isJudged = (node: string): boolean =>
    this.#run.setup.network.up.includes(node) && !this.excused.includes(node);

  get #isWritten(): boolean {
    return !this.#description.write || this.servedWrite !== undefined;
  }

  get #lacksLeader(): boolean {
    const run = this.#run;
    const isElection = !this.#description.write && this.#hasFailover && run.hasShownLeader;
    return (
      isElection &&
      run.expects('leader') &&
      leaderAmong(run.setup.network.up, run.views) === undefined
    );
  }

  get #reign(): string {
    const terms = this.replicas.map((node) => termOf(this.#run.views.get(node)!).join());
    return [leaderAmong(this.#run.setup.network.up, this.#run.views), ...new Set(terms)].join(' ');
  }

  get #membership(): string {
    const indexes = [...this.#run.views.values()].map(({ configIndex }) =>
      Number(configIndex ?? 0),
    );
    return JSON.stringify([this.#suspicion.configuration, Math.max(...indexes)]);
  }

  get #convergenceProblem(): string | undefined {
    const { servedWrite } = this;
    const fields = this.#fields;
    const behind = [...new Set(fields.flatMap((field) => this.differingIn(field)))].sort();
    if (behind.length > 0)
      return `do not agree on ${fields.join(', ')} (behind: ${behind.join(', ')})`;
    const { applied } = this.#run.views.get(this.replicas[0]!)!;
    if (servedWrite === undefined || !fields.includes('applied') || !Array.isArray(applied))
      return undefined;
    return applied.includes(servedWrite.value)
      ? undefined
      : `lack the acknowledged write ${String(servedWrite.value)} in applied`;
  }

  get #membershipProblem(): string | undefined {
    const { nodes, changes } = this.#description;
    const { views } = this.#run;
    const held = (node: string): unknown => configurationOf(views.get(node)!, nodes);
    if (changes.length === 0 || !nodes.some(held)) return undefined;
    const { configuration } = this.#suspicion;
    if (configuration.outgoingVoters.length > 0) return 'have not left their joint configuration';
    const behind = configuration.members.filter(
      (node) => this.#isJudged(node) && !isDeepStrictEqual(held(node), configuration),
    );
    return behind.length > 0
      ? `do not agree on their configuration (behind: ${behind.join(', ')})`
      : undefined;
  }

  /** A view with `openCalls` promises that every call of the library returns, if only with an error. */
  get #callProblem(): string | undefined {
    const waiting = this.replicas.filter(
      (node) => Number(this.#run.views.get(node)!['openCalls']) > 0,
    );
    return waiting.length > 0 ? `have open calls at ${waiting.join(', ')}` : undefined;
  }

  get #reads(): ClientOperation[] {
    return this.#run.history.slice(this.#readsFrom).filter(({ op }) => op === 'read');
  }

  get #isReadServed(): boolean {
    return this.#reads.some(({ status }) => status === 'ok');
  }

  /** The nodes that accept reads, but neither serve nor refuse one. */
  get #silentReaders(): string[] {
    const answered = this.#reads.filter(({ status }) => status !== 'info');
    const servers = answered.map(({ process }) => this.#run.servers[process as number]);
    return this.replicas.filter((node) => this.#readers.has(node) && !servers.includes(node));
  }

  get #readProblem(): string | undefined {
    if (!this.#description.read || !this.#hasFailover || !this.#run.expects('reads'))
      return undefined;
    if (!this.#isReadServed) return 'serve no read';
    const silent =
      this.#run.hasShownLeader && this.#run.expects('answers') ? this.#silentReaders : [];
    return silent.length > 0 ? `leave the reads at ${silent.join(', ')} unanswered` : undefined;
  }

  async #read(): Promise<void> {
    for (const node of this.#isReadServed ? this.#silentReaders : this.replicas) {
      const choice = this.#run.setup.network.choiceById.get(`read at ${node}`)!;
      if (await this.#run.takeIfPossible(choice)) this.#readers.add(node);
      else this.#readers.delete(node);
    }
  }

  async #propose(change: Change, round: number): Promise<void> {
    if (this.#membership !== change.before) {
      this.#change = undefined;
      return this.demandWrite();
    }
    if (round < change.retryAt) return;
    const { leader } = this.#suspicion;
    const isAtLeader = (event: ClusterEvent): boolean =>
      leader === undefined ||
      !this.#run.hasShownLeader ||
      ('node' in event && event.node === leader);
    if (await takeInTurn(this.#run, change.choices, isAtLeader)) change.accepted += 1;
    else if (change.accepted === 0) this.#change = undefined;
    change.retryAt = round + changeRetryRounds;
  }
}
