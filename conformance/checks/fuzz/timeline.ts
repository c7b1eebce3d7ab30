/** Describes the events of a cluster's run for a reader, with a lane per node. */
import type { FuzzFailure } from '../../results/schemas/fuzzReport.ts';
import type { ScheduleReport } from '../../results/schemas/schedule.ts';
import type { Operation } from '../../project/binding/operation.ts';
import { isObject } from '../../base/collections/isObject.ts';
import { shorten } from '../../base/text/shorten.ts';
import type { ClusterEvent, Envelope, Network } from './network.ts';
import type { NodeRequest, Nodes, Reply } from './protocol.ts';
import type { View } from './rules.ts';

/** The run's state before the event or the reply that is being described. */
interface RunState {
  readonly setup: { readonly nodes: Nodes; readonly network: Network };
  readonly decisions: readonly unknown[];
  readonly views: ReadonlyMap<string, View>;
  readonly history: readonly Operation[];
  readonly nowMs: number;
  readonly isStarted: boolean;
}

const changeLengthMax = 160;
const wholeValueLengthMax = 60;

/** A long value omits what has not changed: the first entries of a list, or the fields of an object. */
export function changeText(value: unknown, before: unknown): string {
  const text = JSON.stringify(value);
  if (text.length <= wholeValueLengthMax) return text;
  const differs = (a: unknown, b: unknown): boolean => JSON.stringify(a) !== JSON.stringify(b);
  if (Array.isArray(value) && Array.isArray(before)) {
    const first = value.findIndex((entry, i) => differs(entry, before[i]));
    if (first < 0) return `[… the first ${value.length} of ${before.length}]`;
    const rest = shorten(JSON.stringify(value.slice(first)), changeLengthMax);
    return first === 0 ? rest : `[… ${first} unchanged, ${rest.slice(1)}`;
  }
  if (!isObject(value) || !isObject(before)) return shorten(text, changeLengthMax);
  const fields = Object.keys({ ...before, ...value })
    .filter((field) => differs(value[field], before[field]))
    .map((field) => `${JSON.stringify(field)}:${changeText(value[field] ?? null, before[field])}`);
  return shorten(`{…, ${fields.join()}}`, changeLengthMax);
}

/** A library may describe a message in several lines, which would break the lanes. */
const oneLine = (text: string): string => text.replace(/\s*\n\s*/g, ' ');

/** Such an event is sent to several nodes, and the timeline shows only the nodes that react. */
const isNotification = ({ op }: NodeRequest): boolean => op === 'time' || op === 'reconnect';

export class Timeline {
  readonly events: ScheduleReport['events'] = [];
  readonly #run: RunState;

  constructor(run: RunState) {
    this.#run = run;
  }

  get lastIndex(): number {
    return this.events.length - 1;
  }

  /** The messages in transit, oldest first. The next run reuses the network, so call it before that. */
  inFlight(): NonNullable<FuzzFailure['inFlight']> {
    return this.#run.setup.network.links
      .flatMap(({ from, to, queue }) =>
        queue.map(({ text = '', sentBy }) => {
          const { step } = this.events[sentBy!]!;
          return { from, to, step, text: oneLine(text) };
        }),
      )
      .sort((a, b) => a.step - b.step);
  }

  /** Describes an event of the network or the clock. Other events appear as their requests. */
  noteNetwork(event: ClusterEvent): void {
    const { nodes } = this.#run.setup;
    if (event.type === 'drop' || event.type === 'duplicate') {
      const { from, to, queue } = event.link;
      const verb = event.type === 'drop' ? 'is lost' : 'is duplicated';
      this.#add(to, 'fault', `a message from ${from} ${verb}: ${queue[0]!.text ?? ''}`);
    } else if (event.type === 'reconnect') {
      this.#add(event.link.from, 'fault', `the connection to ${event.link.to} breaks and reopens`);
    } else if (event.type === 'partition') {
      const { side } = event;
      if (side.length === 0) this.#addShared('fault', 'the network heals');
      else this.#addShared('fault', `${side.join(', ')} and the other nodes are partitioned`);
    } else if (event.type === 'outage') {
      this.#addShared('fault', `down until further notice: ${event.nodes.join(', ')}`);
    } else if (event.type === 'recovery') {
      const loss = event.losesMessages ? ', and their messages in transit are lost' : '';
      this.#addShared('fault', `the nodes that were down come back${loss}`);
    } else if (event.type === 'crash') {
      this.#add(event.node, 'fault', 'has not yet sent the remaining messages of its last event');
    } else if (event.type === 'time') {
      const nowMs = this.#run.nowMs + nodes.description.tickMs!;
      this.#addShared('time', `the clock of all nodes reaches ${nowMs} ms`);
    }
  }

  /** A request is noted before it is made, because the node may crash instead of replying. */
  noteRequest(request: NodeRequest, message: Envelope | undefined): void {
    if (isNotification(request)) return;
    const [kind, text] = describeRequest(request, this.#run.isStarted, message);
    this.#add(request.node, kind, text, message?.sentBy);
  }

  noteReply(request: NodeRequest, { skipped, view, answers, sent }: Reply): void {
    if (skipped === true && !isNotification(request)) this.events.pop();
    if (skipped === true) return;
    if (!this.#run.isStarted) return void (this.events.at(-1)!.view = view);
    const before = this.#run.views.get(request.node) ?? {};
    const changes = Object.entries(view!)
      .filter(([field, value]) => JSON.stringify(value) !== JSON.stringify(before[field]))
      .map(([field, value]) => `${field} = ${changeText(value, before[field])}`);
    const answered = (answers ?? []).map(({ id, ok, result }) => {
      const { op, value } = this.#run.history[id]!;
      if (op === 'write') return `write ${String(value)} ${ok ? 'is acknowledged' : 'fails'}`;
      return ok ? `a read returns ${JSON.stringify(result ?? null)}` : 'a read fails';
    });
    const hasResult = changes.length + answered.length > 0;
    // A message needs an event in its sender's lane.
    if (isNotification(request) && (hasResult || (sent ?? []).length > 0))
      this.#add(request.node, 'effect', 'reacts');
    if (!hasResult) return;
    const event = this.events.at(-1)!;
    event.result = [...answered, ...changes].join(', ');
    if (changes.length > 0) event.view = view;
  }

  #addShared(kind: string, text: string): void {
    this.events.push({ step: this.#run.decisions.length, lane: 0, shared: true, kind, text });
  }

  #add(node: string, kind: string, text: string, from?: number): void {
    const { setup, decisions } = this.#run;
    const lane = setup.nodes.description.nodes.indexOf(node);
    this.events.push({
      step: decisions.length,
      lane,
      kind,
      text: oneLine(text),
      ...(from !== undefined && { from }),
    });
  }
}

function describeRequest(
  request: NodeRequest,
  isStarted: boolean,
  message?: Envelope,
): [kind: string, text: string] {
  switch (request.op) {
    case 'start':
      return isStarted ? ['fault', 'crashes and restarts'] : ['begin', 'starts'];
    case 'deliver':
      return ['message', `from ${request.from}: ${message?.text ?? ''}`];
    case 'write':
      return ['client', `a client writes ${request.value}`];
    case 'change':
      return ['client', `${request.name}(${request.target}, ${request.other})`];
    case 'timer':
    case 'fault':
      return [request.op === 'timer' ? 'time' : 'fault', request.name];
    default:
      return ['client', 'a client reads'];
  }
}
