/**
 * Learns from sequential runs which calls touch the same data, without knowing the store.
 *
 * If `get('ann')` returns something else after `Deposit` than without it, then `Deposit` affects
 * every call that makes this request. Calls that change the same row or field affect each other. A
 * row that calls only read connects none of them, and neither does a log that they only append to.
 */
import type { SchedulePolicy } from './policy.ts';

/** The initial node, followed by the labels of calls. */
export type RacePath = readonly number[];

export interface RaceStep {
  /** Equal for calls that take the same branch. */
  readonly kind: string;
  /** The part of `kind` that a race shows too: its store calls, and the shape of its result. */
  readonly branch?: string;
  /** The rows and fields of the state that it changed. */
  readonly changes: readonly string[];
  /** Its store calls, if they are known. One that does not name its data is empty. */
  readonly requests: readonly string[];
  /** The result of each request, and then that of the call. */
  readonly results: readonly string[];
}

/** A model as far as it tells races apart. */
export interface RaceModel {
  /** What the `labels` do, one after another, at the end of `path`. */
  steps(path: RacePath, labels: readonly number[]): Promise<RaceStep[]>;
  stateKey(path: RacePath): Promise<string>;
}

/** A field that most calls change, and more than this many, is taken for a log or its counter. */
const logWritersMin = 4;

export class Dependencies<S> {
  /** `a b` for each call `a` that affects `b`. A call that writes anything affects itself. */
  readonly edges: Set<string> = new Set();
  readonly visibleWriters: Set<number> = new Set();
  readonly #users = new Map<string, Record<'readers' | 'writers', Set<number>>>();
  #logs: readonly string[] = [];
  readonly #policy: SchedulePolicy<S>;
  readonly #model: RaceModel;

  constructor(policy: SchedulePolicy<S>, model: RaceModel) {
    this.#policy = policy;
    this.#model = model;
  }

  /** Makes every call once, in the order of the binding, which is often that of a workflow. */
  async survey(start: RacePath): Promise<void> {
    const steps = await this.#model.steps(start, this.#policy.labels);
    const writes = steps.map(({ changes }) => changes).filter(({ length }) => length > 0);
    const writersMax = Math.max(logWritersMin, writes.length / 2);
    const countOf = (place: string): number => writes.filter((each) => each.includes(place)).length;
    this.#logs = writes.flat().filter((place) => countOf(place) > writersMax);
    await this.#steps(start, this.#policy.labels);
  }

  affects(a: number, b: number): boolean {
    return this.edges.has(`${a} ${b}`) || this.#policy.traitsOf(a).advancesTime === true;
  }

  areRelated(a: number, b: number): boolean {
    return a === b || this.affects(a, b) || this.affects(b, a);
  }

  isWriter(label: number): boolean {
    return this.edges.has(`${label} ${label}`);
  }

  /** Every call is in at least one. */
  groups(): number[][] {
    const { labels } = this.#policy;
    const groups: number[][] = [];
    for (const label of [...labels.filter((each) => this.isWriter(each)), ...labels])
      if (!groups.some((group) => group.includes(label))) groups.push(this.groupOf([label]));
    return groups;
  }

  /** Whether a call changes only what the state does not show, such as a cache or the clock. */
  isHiddenWriter(label: number): boolean {
    return !this.visibleWriters.has(label) && this.affects(label, label);
  }

  writes(label: number, ...steps: RaceStep[]): boolean {
    return steps.some(({ changes }) => changes.length > 0) || this.isHiddenWriter(label);
  }

  /** Whether a call can write, but does not in any of these steps. */
  isIdle(label: number, ...steps: RaceStep[]): boolean {
    return this.visibleWriters.has(label) && !this.writes(label, ...steps);
  }

  /** The calls connected to `labels`. A reader or the clock may be in several groups, but joins none. */
  groupOf(labels: readonly number[]): number[] {
    const group = new Set(labels);
    for (const a of group)
      if (this.isWriter(a))
        for (const b of this.#policy.labels) if (this.areRelated(a, b)) group.add(b);
    return this.#policy.labels.filter((label) => group.has(label));
  }

  /** What a call does after `path`. It omits the calls that cannot matter, so that states share runs. */
  async step(path: RacePath, label: number): Promise<RaceStep> {
    const [causes, known] = [[] as number[], this.edges.size];
    for (const each of path.slice(1).reverse())
      if ([label, ...causes].some((later) => this.affects(each, later))) causes.unshift(each);
    // The reads of the last write leave each other unchanged, and share one run.
    const { hasSpec, labels } = this.#policy;
    const readers = labels.filter((b) => !this.affects(b, b));
    const reads = readers.filter((b) => this.edges.has(`${causes.at(-1)} ${b}`));
    const batch = !hasSpec && reads.includes(label) ? reads : [label];
    const steps = await this.#steps(hasSpec ? path : [path[0]!, ...causes], batch);
    // The call may have taken a new branch, which reads more.
    return this.edges.size > known ? this.step(path, label) : steps[batch.indexOf(label)]!;
  }

  /** Finds what a call affects: itself, and then the others. */
  async probeEffects(path: RacePath, label: number, { requests }: RaceStep): Promise<void> {
    await this.#probe(path, label, [label]);
    const sources = requests.map((request) => [...(this.#users.get(request)?.writers ?? [])]);
    const isRead = sources.every((writers) => writers.some((a) => this.visibleWriters.has(a)));
    // A read of observed data can at most fill a cache, which concerns only the users of that data.
    const isLocal = isRead && requests.length > 0 && !this.affects(label, label);
    const others = isLocal ? this.groupOf(sources.flat()) : this.#policy.labels;
    await this.#probe(path, label, this.#unaffected(label, others));
  }

  #unaffected(writer: number, labels: readonly number[]): number[] {
    return labels.filter((b) => b !== writer && !this.affects(writer, b));
  }

  /** Runs the `labels` with and without `writer`, and notes those that behave differently. */
  async #probe(path: RacePath, writer: number, labels: readonly number[]): Promise<void> {
    const without = path.filter((each, i) => i === 0 || each !== writer);
    const baseline = await this.#steps(without, labels);
    for (const [i, step] of (await this.#steps([...path, writer], labels)).entries()) {
      const { results, requests, kind } = baseline[i]!;
      const at = step.results.findIndex((result, j) => result !== results[j]);
      if (at < 0 && step.kind === kind) continue;
      const data = (step.requests[at] === requests[at] && requests[at]) || `call ${labels[i]!}`;
      this.#note(data, 'readers', labels[i]!);
      this.#note(data, 'writers', writer);
      if (!this.visibleWriters.has(writer)) this.#note(data, 'readers', writer);
      // A call that writes may have passed the effect on to later ones, or hidden it from them.
      if (this.affects(labels[i]!, labels[i]!) || !this.visibleWriters.has(writer))
        return this.#probe(path, writer, this.#unaffected(writer, labels));
    }
  }

  /** Finds what affects a call that reads new data. One run usually rules out all other calls. */
  async probeReads(path: RacePath, label: number): Promise<void> {
    const others = this.#policy.labels.filter((a) => this.affects(a, a) && !this.affects(a, label));
    const seenAfter = async (count: number): Promise<string> =>
      (await this.#steps([...path, ...others.slice(0, count)], [label]))[0]!.results.join();
    for (let i = 0; (await seenAfter(i)) !== (await seenAfter(others.length)); i += 1)
      if ((await seenAfter(i)) !== (await seenAfter(i + 1)))
        await this.#probe([...path, ...others.slice(0, i)], others[i]!, [label]);
  }

  async #steps(path: RacePath, labels: readonly number[]): Promise<RaceStep[]> {
    const steps = await this.#model.steps(path, labels);
    for (const [i, label] of labels.entries()) {
      const { requests, changes } = steps[i]!;
      const places = changes.map((place) => (this.#logs.includes(place) ? `log ${label}` : place));
      for (const data of [...requests, ...places]) this.#note(data, 'readers', label);
      for (const data of places) this.#note(data, 'writers', label);
      if (places.length > 0) this.visibleWriters.add(label);
    }
    return steps;
  }

  #note(data: string, role: 'readers' | 'writers', label: number): void {
    const users = this.#users.get(data) ?? { readers: new Set(), writers: new Set() };
    if (users[role].has(label)) return;
    users[role].add(label);
    this.#users.set(data, users);
    for (const a of users.writers) for (const b of users.readers) this.edges.add(`${a} ${b}`);
  }
}
