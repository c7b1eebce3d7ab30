/** One run of a cluster: performs the events that a scheduler picks, and has the rules judge each. */
import { isDeepStrictEqual } from 'node:util';
import { crc32 } from 'node:zlib';
import type { Operation } from '../../project/binding/operation.ts';
import type { Decision, Scheduler } from '../../base/runtime/scheduler.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { printable } from '../../base/text/printable.ts';
import type { ConstantFields } from './constantFields.ts';
import { claimsToLead, compareTerms } from './membership.ts';
import type { ClusterEvent, Envelope, EventChoice, Link, Network } from './network.ts';
import type { ProgressPromise } from './promises.ts';
import { adapterErrorOf, NodeError, replyProblem } from './protocol.ts';
import type { NodeRequest, Nodes, Reply, ResetRequest } from './protocol.ts';
import type { EventKind, Rules, RuleViolation, View } from './rules.ts';
import { Timeline } from './timeline.ts';

/** What went wrong in a run. A waiver refers to its `name`. */
export interface Finding {
  readonly kind: 'rule' | 'history' | 'progress' | 'crash' | 'hang';
  readonly name: string;
  readonly summary: string;
  readonly details?: string | undefined;
  readonly frameCount?: Reply['frameCount'];
  /** For a rule: what explains it, and the node that took the step, unless the run had just started. */
  readonly explain?: RuleViolation['explain'];
  readonly actor?: string | undefined;
  /** The rule's comment. */
  readonly description?: string | undefined;
}

export interface RunSetup {
  readonly nodes: Nodes;
  readonly network: Network;
  readonly rules: Rules | undefined;
  readonly waivers: ReadonlySet<string>;
  /** The undeclared promises that earlier runs did not keep, and for which this one need not wait. */
  readonly unkeptPromises?: ReadonlySet<ProgressPromise>;
  readonly constantFields?: ConstantFields;
  /** Whether every run asks for the texts of messages, because a repeat could not supply them. */
  readonly describesMessages?: boolean;
  /** Replaces the values of the writes, which are otherwise 1, 2, 3 and so on. */
  readonly renameValue?: (value: number) => number;
}

/** Takes events of its own between those of a scheduler, in reaction to them. */
export interface Interjection {
  after(choice: EventChoice): Promise<void>;
}

export type CallCounts = Record<'write' | 'read', number>;

export type ClientOperation = { -readonly [K in keyof Operation]: Operation[K] };

export class ClusterRun {
  readonly decisions: Decision[] = [];
  readonly views = new Map<string, View>();
  /** The client operations. The index of each is its ID. */
  readonly history: ClientOperation[] = [];
  /** The later answers to reads that differed from the first. A client may get either. */
  readonly repeatedReads: Operation[] = [];
  /** The node that accepted each client operation. */
  readonly servers: string[] = [];
  /** Only for a detailed run. */
  readonly timeline: Timeline | undefined;
  /** The message that each decision delivered, lost or duplicated, if any. */
  readonly messages = new Map<Decision, Envelope>();
  /** The decisions that changed a view or answered a client. */
  readonly visibleDecisions = new Set<Decision | undefined>();
  /** For each node, the decision that it has handled last. */
  readonly latestEvents = new Map<string, Decision | undefined>();
  /** What the nodes replied to the requests of the start and of the decisions. */
  readonly replies: (Reply | NodeError)[] = [];
  /** The names of the timeouts that have changed a node's term or role. */
  readonly electionTimeouts = new Set<string>();
  hasShownLeader = false;
  /** The names of the waived findings that have occurred. */
  readonly waived = new Set<string>();
  /** The node that acknowledged a write most recently. */
  lastServer: string | undefined;
  finding: Finding | undefined;
  /** A run also ends at a waived crash. */
  isOver = false;
  /** The number of events before the network healed. */
  faultyEvents = Infinity;
  /** Whether the healing ran to its end, which another failure can prevent. */
  isProgressJudged = false;
  /** Whether the other nodes served while some were down. */
  isOutageJudged = false;
  /** Why the nodes did not have to make progress, if they made none. */
  progressExcuse: string | undefined;
  /** The undeclared promises that the nodes did not keep, each with what they did instead. */
  readonly unkeptPromises = new Map<ProgressPromise, string>();
  /** The number of events that were spent waiting for those. */
  wastedEvents = 0;
  /** The nodes that had to converge, once they have. */
  finalMembers: readonly string[] = [];
  /** The view of a member, once the members have converged. */
  finalView: View | undefined;
  /** The field that must converge by default, if `converge` omits it and the run left it unequal. */
  unequalField: string | undefined;
  /** The calls that the check of the history depended on. Undefined if nothing was read. */
  historyCheck: (CallCounts & { readonly isDecided: boolean }) | undefined;
  /** The number of states and steps that the rules have judged. */
  observations = 0;
  /** The number of answers that contradicted an earlier answer to the same write. */
  conflictingAnswers = 0;
  /** A hash of all views and messages so far: one for the start, and one for each event. */
  readonly fingerprints: number[] = [];
  #fingerprint = 0;
  /** Called after each event that changed a view. */
  onChange: ((node: string, before: View) => void) | undefined;
  readonly #viewTexts = new Map<string, string>();
  /** For each node, the choices that it has skipped since its last event. */
  readonly #skipped = new Map<string, Set<EventChoice>>();
  nowMs = 0;
  isStarted = false;

  constructor(
    readonly setup: RunSetup,
    readonly seed: number,
    isDetailed = false,
  ) {
    this.timeline = isDetailed ? new Timeline(this) : undefined;
  }

  async start(): Promise<void> {
    const { nodes, network, rules } = this.setup;
    network.reset();
    await this.#guarded(async () => {
      const detail = this.timeline !== undefined || this.setup.describesMessages === true;
      await this.#request({ op: 'reset', seed: this.seed, detail });
      for (const node of nodes.description.nodes) {
        this.#skipped.set(node, new Set());
        await this.#call({ op: 'start', node }, 'restart');
      }
      this.isStarted = true;
      this.fingerprints.push(this.#fingerprint);
      if (!this.isOver && rules !== undefined) this.#judge(rules.start(this.views));
    });
  }

  #isPossible(choice: EventChoice): boolean {
    const { event } = choice;
    const isSkipped = 'node' in event && this.#skipped.get(event.node)!.has(choice);
    return !isSkipped && this.setup.network.isPossible(event);
  }

  /** If `allowed` leaves no choice, the scheduler gets all of them. */
  async follow(
    scheduler: Scheduler,
    interjections: readonly Interjection[],
    allowed = (choices: readonly EventChoice[]): readonly EventChoice[] => choices,
  ): Promise<void> {
    const alternatives = (): readonly EventChoice[] => {
      const possible = this.setup.network.choices.filter((choice) => this.#isPossible(choice));
      const choices = allowed(possible);
      return choices.length > 0 ? choices : possible;
    };
    const point = { fallback: undefined, alternatives };
    for (let choice; !this.isOver && (choice = scheduler.pick(point));) {
      if (choice.event.type !== 'proposal' && !(await this.#take(choice))) continue;
      for (const each of interjections) await each.after(choice);
    }
  }

  /** Takes those of the decisions that still apply. */
  async replay(decisions: readonly Decision[]): Promise<void> {
    for (const { take } of decisions)
      await this.takeIfPossible(this.setup.network.choiceById.get(take)!);
  }

  async takeIfPossible(choice: EventChoice): Promise<boolean> {
    return !this.isOver && this.#isPossible(choice) && (await this.#take(choice));
  }

  /** Returns false if the node skipped the event, which is then not part of the schedule. */
  async #take(choice: EventChoice): Promise<boolean> {
    const { event, id } = choice;
    const decision = { take: id };
    this.decisions.push(decision);
    if ('position' in event) this.messages.set(decision, event.link.queue[event.position]!);
    if ((await this.#guarded(() => this.#perform(event))) !== false) {
      this.fingerprints.push(this.#fingerprint);
      return true;
    }
    this.decisions.pop();
    this.replies.pop();
    if ('node' in event) this.#skipped.get(event.node)!.add(choice);
    return false;
  }

  expects(promise: ProgressPromise): boolean {
    // The backlog of a failed outage multiplies each further wait, so later runs try the other
    // promises. None of them is declared, since every declaration includes outages.
    if (this.unkeptPromises.has('outage')) return false;
    return !this.unkeptPromises.has(promise) && this.setup.unkeptPromises?.has(promise) !== true;
  }

  report(finding: Finding): void {
    if (this.setup.waivers.has(finding.name)) this.waived.add(finding.name);
    else this.finding ??= finding;
    this.isOver ||= this.finding !== undefined || finding.kind !== 'rule';
  }

  async #guarded<T>(work: () => Promise<T>): Promise<T | undefined> {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof NodeError)) throw error;
      this.replies.push(error);
      const { kind, message: summary, details, frameCount } = error;
      this.report({ kind, name: kind, summary, details, frameCount });
      return undefined;
    }
  }

  async #perform(event: ClusterEvent): Promise<boolean> {
    const { network, nodes } = this.setup;
    this.timeline?.noteNetwork(event);
    switch (event.type) {
      case 'deliver': {
        const { from, to, queue } = event.link;
        const message = queue.splice(event.position, 1)[0]!;
        await this.#call({ op: 'deliver', node: to, from, id: message.id }, 'deliver', message);
        return true;
      }
      case 'drop':
        event.link.queue.shift();
        return true;
      case 'duplicate':
        event.link.queue.push(event.link.queue[0]!);
        return true;
      case 'reconnect':
        await this.#reconnect(event.link);
        return true;
      case 'timeout':
        return this.#timeOut(event.node, event.name);
      case 'timer':
      case 'fault': {
        const op = event.type === 'fault' ? 'fault' : 'timer';
        return this.#call({ op, node: event.node, name: event.name }, op);
      }
      case 'change': {
        const { node, name, target, other } = event;
        return this.#call({ op: 'change', node, name, target, other }, 'change');
      }
      case 'proposal':
        return false;
      case 'write':
      case 'read':
        return this.#submit(event.type, event.node);
      case 'restart':
        return this.#restart(event.node);
      case 'crash':
        for (const { from, queue } of network.links)
          while (
            from === event.node &&
            queue.length > 0 &&
            queue.at(-1)!.cause === this.latestEvents.get(from)
          )
            queue.pop();
        return this.#restart(event.node);
      case 'outage':
        network.down = event.nodes;
        return true;
      case 'recovery':
        await this.#recover(event.losesMessages);
        return true;
      case 'partition':
        network.side = event.side;
        return true;
      case 'time':
        this.nowMs += nodes.description.tickMs!;
        for (const node of nodes.description.nodes)
          await this.#call({ op: 'time', node, nowMs: this.nowMs }, 'time');
        return true;
    }
  }

  async #timeOut(node: string, name: string): Promise<boolean> {
    const before = this.views.get(node)!;
    const isTaken = await this.#call({ op: 'timer', node, name }, 'timer');
    const view = this.views.get(node)!;
    if (compareTerms(view, before) !== 0 || view['role'] !== before['role'])
      this.electionTimeouts.add(name);
    return isTaken;
  }

  async #recover(losesMessages: boolean): Promise<void> {
    const { network, nodes } = this.setup;
    const { down } = network;
    network.down = [];
    for (const link of losesMessages ? network.links : []) {
      const { from, to } = link;
      if (from >= to || !(down.includes(from) || down.includes(to))) continue;
      if (nodes.description.network.order === 'fifo') await this.#reconnect(link);
      else network.disconnect(from, to);
    }
  }

  async #reconnect({ from, to }: Link): Promise<void> {
    const { network, nodes } = this.setup;
    network.disconnect(from, to);
    if (!nodes.description.reconnect) return;
    await this.#call({ op: 'reconnect', node: from, peer: to }, 'reconnect');
    await this.#call({ op: 'reconnect', node: to, peer: from }, 'reconnect');
  }

  /** A restart breaks the node's connections. An unordered network has none, and retains its messages. */
  async #restart(node: string): Promise<boolean> {
    const { network, nodes } = this.setup;
    const { description } = nodes;
    const isConnected = description.network.order === 'fifo';
    const peers = isConnected ? description.nodes.filter((each) => each !== node) : [];
    for (const peer of [node, ...peers]) network.disconnect(node, peer);
    await this.#call({ op: 'start', node }, 'restart');
    for (const peer of description.reconnect ? peers : [])
      await this.#call({ op: 'reconnect', node: peer, peer: node }, 'reconnect');
    return true;
  }

  async #submit(op: 'write' | 'read', node: string): Promise<boolean> {
    const { history } = this;
    const id = history.length;
    const ordinal = history.filter((each) => each.op === 'write').length + 1;
    const value = this.setup.renameValue?.(ordinal) ?? ordinal;
    const invoke = 2 * this.decisions.length;
    history.push({
      process: id,
      op,
      ...(op === 'write' && { value }),
      invoke,
      return: null,
      status: 'info',
    });
    this.servers[id] = node;
    const isTaken = await this.#call(
      op === 'write' ? { op, node, id, value } : { op, node, id },
      'client',
    );
    if (!isTaken) history.pop();
    return isTaken;
  }

  async #request(request: ResetRequest | NodeRequest): Promise<Reply> {
    const reply = await this.setup.nodes.request(request);
    this.replies.push(reply);
    return reply;
  }

  /** Makes one request of a node, and applies its reply. Returns false if the node skipped it. */
  async #call(request: NodeRequest, kind: EventKind, message?: Envelope): Promise<boolean> {
    const { network, rules } = this.setup;
    const { node } = request;
    if (this.isOver) return true;
    this.timeline?.noteRequest(request, message);
    const reply = await this.#request(request);
    this.#check(request, reply);
    this.timeline?.noteReply(request, reply);
    if (reply.skipped === true) return false;
    this.#skipped.get(node)!.clear();
    const [cause, sentBy] = [this.decisions.at(-1), this.timeline?.lastIndex];
    this.latestEvents.set(node, cause);
    reply.sent?.forEach(({ to, id, text }, index) => {
      network.link(node, to).queue.push({ to, id, text, cause, index, sentBy });
    });
    const acknowledged = this.#recordAnswers(reply);
    if (acknowledged.length > 0) this.lastServer = node;
    const [view, before] = [reply.view!, this.views.get(node)];
    // Nodes usually return the same object for a view that has not changed.
    const text = view === before ? this.#viewTexts.get(node)! : JSON.stringify(view);
    const isChanged = text !== this.#viewTexts.get(node);
    const destinations = reply.sent?.map(({ to }) => to).join() ?? '';
    this.#fingerprint = crc32(isChanged ? destinations + text : destinations, this.#fingerprint);
    this.views.set(node, view);
    this.#viewTexts.set(node, text);
    if (isChanged) this.setup.constantFields?.observe(view);
    this.hasShownLeader ||= claimsToLead(node, view);
    if (!this.isStarted) return true;
    if (isChanged || reply.answers?.length) this.visibleDecisions.add(cause);
    if (
      rules !== undefined &&
      (isChanged || acknowledged.length > 0 || kind === 'time' || kind === 'restart')
    )
      this.#judge(rules.step({ kind, node, view, nowMs: this.nowMs, acknowledged }), node);
    if (isChanged) this.onChange?.(node, before!);
    return true;
  }

  #check(request: NodeRequest, reply: Reply): void {
    const adapterError = adapterErrorOf(reply);
    if (adapterError !== undefined)
      throw new UsageError(
        'cluster',
        `the adapter could not reply to ${JSON.stringify(request)}: ${printable(adapterError.trim())}`,
        'Correct the adapter. A view and the result of a read may hold only what JSON can represent.',
      );
    const isRequired = request.op === 'start' || request.op === 'deliver';
    const problem =
      replyProblem(reply, this.setup.nodes.description.nodes) ??
      (reply.skipped === true && isRequired ? `${request.op} cannot be skipped` : undefined) ??
      reply.answers
        ?.map(({ id }) => (this.history[id] ? undefined : `no client made call ${id}`))
        .find(Boolean);
    if (problem !== undefined)
      throw new UsageError(
        'cluster',
        `the reply to ${JSON.stringify(request)} is invalid: ${problem}`,
        'See docs/bisim/reference/fuzz.md.',
      );
    if (reply.error === undefined) return;
    // The clients have seen what the node answered before it threw.
    this.#recordAnswers(reply);
    const lines = reply.error.trim().split('\n');
    // Python ends a traceback with the message, and other languages begin with it.
    const summary = lines[0]!.startsWith('Traceback') ? lines.at(-1)! : lines[0]!;
    throw new NodeError(
      'crash',
      `node ${request.node} threw: ${summary}`,
      lines.length > 1 ? reply.error.trim() : '',
      reply.frameCount,
    );
  }

  /** Returns the values of the acknowledged writes. */
  #recordAnswers({ answers }: Reply): number[] {
    const acknowledged: number[] = [];
    for (const { id, ok, result = null } of answers ?? []) {
      const operation = this.history[id]!;
      const status = ok ? 'ok' : 'fail';
      const end = 2 * this.decisions.length + 1;
      if (operation.status !== 'info') {
        if (operation.op === 'write' && status !== operation.status) this.conflictingAnswers += 1;
        if (operation.op === 'read' && ok && !isDeepStrictEqual(operation.result, result))
          this.repeatedReads.push({ ...operation, status, result, return: end });
        continue;
      }
      Object.assign(operation, { status, return: end });
      if (ok && operation.op === 'read') operation.result = result;
      else if (ok) acknowledged.push(operation.value as number);
    }
    return acknowledged;
  }

  #judge(violations: readonly RuleViolation[], actor?: string): void {
    this.observations += 1;
    for (const { rule: name, description, explain } of violations)
      this.report({
        kind: 'rule',
        name,
        summary: `${name} is violated${description ? `: ${description}` : ''}`,
        description,
        explain,
        actor,
      });
  }
}
