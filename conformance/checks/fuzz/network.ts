/** The messages in transit between a cluster's nodes, and the events that can happen to a cluster. */
import { noCost, type Choice, type Decision } from '../../base/runtime/scheduler.ts';
import type { Description, SentMessage } from './protocol.ts';

export interface Envelope extends SentMessage {
  /** The decision that sent it. Undefined if a node sent it on its first start. */
  readonly cause: Decision | undefined;
  /** Its index among the messages that were sent with it. */
  readonly index: number;
  /** In a detailed run, the index of the timeline's event that sent it. */
  readonly sentBy: number | undefined;
}

export interface Link {
  readonly from: string;
  readonly to: string;
  /** Oldest first. */
  readonly queue: Envelope[];
}

export type ClusterEvent =
  | {
      readonly type: 'deliver' | 'drop' | 'duplicate';
      readonly link: Link;
      readonly position: number;
    }
  /** The connection breaks, loses what is in transit in both directions, and is opened again. */
  | { readonly type: 'reconnect'; readonly link: Link }
  | { readonly type: 'timer' | 'timeout' | 'fault'; readonly node: string; readonly name: string }
  | {
      readonly type: 'change';
      readonly node: string;
      readonly name: string;
      readonly target: string;
      readonly other: string;
    }
  /** Stands for all changes of this name, one of which `Proposals` then takes. It is in no schedule. */
  | { readonly type: 'proposal'; readonly name: string }
  | { readonly type: 'write' | 'read' | 'restart'; readonly node: string }
  /** A restart that also loses the messages of the node's latest event, which had not left it yet. */
  | { readonly type: 'crash'; readonly node: string }
  /** These nodes run nothing, and their messages are held, until a recovery. */
  | { readonly type: 'outage'; readonly nodes: readonly string[] }
  | { readonly type: 'recovery'; readonly losesMessages: boolean }
  /** Holds all messages between `side` and the other nodes. An empty side heals the network. */
  | { readonly type: 'partition'; readonly side: readonly string[] }
  | { readonly type: 'time' };

export type EventChoice = Choice & { readonly event: ClusterEvent };

/**
 * An event of rank r is 2^r times as rare as the delivery of a message on an average link. From
 * 3.5 on, SwarmScheduler nearly suppresses a kind in some runs, and from 4 on it omits it in some.
 */
const ranks = {
  deliver: 0,
  write: 1,
  timer: 1.3,
  read: 2,
  time: 2,
  overtake: 3,
  heal: 3.4,
  timeout: 3.6,
  fault: 4.3,
  drop: 4.5,
  reconnect: 5,
  change: 5,
  duplicate: 5.5,
  restart: 5.5,
  partition: 7,
  // No scheduler picks these.
  crash: Infinity,
  outage: Infinity,
  recovery: Infinity,
} as const;

/** On an unordered link, a message can overtake this many others. */
const overtakeMax = 3;
/** In a shrunk schedule it can overtake more, because the unnecessary messages stay in transit. */
const replayedOvertakeMax = 40;

const deliveryId = ({ from, to }: Link, position: number): string =>
  `deliver ${from} to ${to}${position === 0 ? '' : ` #${position + 1}`}`;

const outageId = (nodes: readonly string[]): string => `take down ${nodes.join(', ')}`;
const recoveryId = (losesMessages: boolean): string =>
  losesMessages ? 'bring back without messages' : 'bring back';

export class Network {
  readonly links: readonly Link[];
  /** Every event that a search may choose. `isPossible` tells which are possible now. */
  readonly choices: EventChoice[] = [];
  /** Also has the events that occur only in shrunk schedules, or that the search takes by itself. */
  readonly choiceById = new Map<string, EventChoice>();
  /** The nodes that are partitioned from the others. */
  side: readonly string[] = [];
  down: readonly string[] = [];
  readonly #linkByEnds = new Map<string, Map<string, Link>>();
  readonly #changesByProposal = new Map<string, EventChoice[]>();
  readonly #description: Description;

  constructor(description: Description) {
    this.#description = description;
    const { nodes } = description;
    for (const from of nodes)
      this.#linkByEnds.set(from, new Map(nodes.map((to) => [to, { from, to, queue: [] }])));
    this.links = [...this.#linkByEnds.values()].flatMap((links) => [...links.values()]);
    for (const link of this.links) this.#addLinkChoices(link);
    for (const node of nodes) this.#addNodeChoices(node);
    this.#addClusterChoices();
    this.#addOutages();
  }

  get up(): readonly string[] {
    return this.#description.nodes.filter((node) => !this.down.includes(node));
  }

  /** The nodes must be in the cluster's order. */
  outage(nodes: readonly string[]): EventChoice | undefined {
    return this.choiceById.get(outageId(nodes));
  }

  recovery(losesMessages: boolean): EventChoice {
    return this.choiceById.get(recoveryId(losesMessages))!;
  }

  link(from: string, to: string): Link {
    return this.#linkByEnds.get(from)!.get(to)!;
  }

  /** Returns the delivery of the message at a position in the queue, if the link allows it. */
  delivery(link: Link, position: number): EventChoice | undefined {
    return this.choiceById.get(deliveryId(link, position));
  }

  /** The changes of one name at a node, one for each pair of nodes. */
  changes(node: string, name: string): readonly EventChoice[] {
    return this.#changesByProposal.get(`${name} at ${node}`)!;
  }

  /** Loses the messages in transit between two nodes. */
  disconnect(a: string, b: string): void {
    this.link(a, b).queue.length = 0;
    this.link(b, a).queue.length = 0;
  }

  reset(): void {
    for (const { queue } of this.links) queue.length = 0;
    this.side = [];
    this.down = [];
  }

  isHeld({ from, to }: Link): boolean {
    const { side, down } = this;
    return side.includes(from) !== side.includes(to) || down.includes(from) || down.includes(to);
  }

  isPossible(event: ClusterEvent): boolean {
    const { side, down } = this;
    if (event.type === 'outage') return down.length === 0;
    if (event.type === 'recovery') return down.length > 0;
    if ('node' in event) return !down.includes(event.node);
    if (event.type === 'partition') return (event.side.length === 0) !== (side.length === 0);
    if (!('link' in event)) return true;
    const { queue } = event.link;
    if (event.type === 'reconnect') return queue.length > 0;
    return queue.length > event.position && !(event.type === 'deliver' && this.isHeld(event.link));
  }

  #add(id: string, kind: keyof typeof ranks, event: ClusterEvent, actor = ''): EventChoice {
    const name = 'name' in event ? ` ${event.name}` : '';
    const choice = { id, actor, kind: kind + name, cost: noCost, rank: ranks[kind], event };
    if (event.type !== 'proposal') this.choiceById.set(id, choice);
    const isOffered =
      event.type === 'deliver' ? event.position <= overtakeMax : event.type !== 'change';
    if (isOffered && choice.rank < Infinity) this.choices.push(choice);
    return choice;
  }

  #addLinkChoices(link: Link): void {
    const { order, loss, duplication } = this.#description.network;
    const route = `${link.from} to ${link.to}`;
    this.#add(deliveryId(link, 0), 'deliver', { type: 'deliver', link, position: 0 }, route);
    // A node's messages to itself never leave its machine.
    if (link.from === link.to) return;
    if (duplication)
      this.#add(`duplicate ${route}`, 'duplicate', { type: 'duplicate', link, position: 0 });
    if (loss && order === 'fifo')
      this.#add(`reconnect ${route}`, 'reconnect', { type: 'reconnect', link });
    if (order === 'fifo') return;
    if (loss) this.#add(`drop ${route}`, 'drop', { type: 'drop', link, position: 0 });
    for (let position = 1; position <= replayedOvertakeMax; position += 1)
      this.#add(deliveryId(link, position), 'overtake', { type: 'deliver', link, position }, route);
  }

  #addNodeChoices(node: string): void {
    const { timers, timeouts, faults, write, read, restarts } = this.#description;
    const named = [
      ['timer', timers],
      ['timeout', timeouts],
      ['fault', faults],
    ] as const;
    for (const [type, names] of named)
      for (const name of names) this.#add(`${type} ${name} at ${node}`, type, { type, node, name });
    const plain = [
      ['write', write],
      ['read', read],
      ['restart', restarts],
      ['crash', restarts],
    ] as const;
    for (const [type, isOffered] of plain)
      if (isOffered) this.#add(`${type} at ${node}`, type, { type, node });
  }

  #addOutages(): void {
    const { nodes: all, network } = this.#description;
    for (let set = 1; set < 2 ** all.length - 1; set += 1) {
      const nodes = all.filter((_, index) => (set >> index) % 2 === 1);
      this.#add(outageId(nodes), 'outage', { type: 'outage', nodes });
    }
    for (const losesMessages of network.loss ? [false, true] : [false])
      this.#add(recoveryId(losesMessages), 'recovery', { type: 'recovery', losesMessages });
  }

  #addChanges(name: string): void {
    const { nodes } = this.#description;
    this.#add(`change ${name}`, 'change', { type: 'proposal', name });
    const pairs = nodes.flatMap((target) =>
      nodes.filter((other) => other !== target).map((other) => ({ target, other })),
    );
    for (const node of nodes) {
      const choices = pairs.map(({ target, other }) => {
        const id = `change ${name} ${target}, ${other} at ${node}`;
        return this.#add(id, 'change', { type: 'change', node, name, target, other });
      });
      this.#changesByProposal.set(`${name} at ${node}`, choices);
    }
  }

  #addClusterChoices(): void {
    const { nodes, network, tickMs, changes } = this.#description;
    for (const name of changes) this.#addChanges(name);
    if (typeof tickMs === 'number') this.#add('time passes', 'time', { type: 'time' });
    if (!network.partitions || nodes.length < 2) return;
    this.#add('heal', 'heal', { type: 'partition', side: [] });
    // Every minority that is contiguous in the list of nodes.
    for (let size = 1; size <= nodes.length / 2; size += 1) {
      for (const first of nodes.keys()) {
        const side = [...nodes, ...nodes].slice(first, first + size);
        this.#add(`isolate ${side.join(', ')}`, 'partition', { type: 'partition', side });
      }
    }
  }
}
