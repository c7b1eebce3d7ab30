/** The states that the code's sequential runs reach, as the starts of short races. */
import type { RaceModel, RaceStep } from '../schedules/shortRaces.ts';
import type { SequentialModel } from './sequentialModel.ts';
import type { SequenceNode } from './sequentialRuns.ts';
import type { Reply } from './transcript.ts';

/** A state is known by what the stores hold, and by what this many readers then do. */
const readersMax = 8;

export class SequentialStates<S> implements RaceModel<SequenceNode> {
  private readonly nodeByKey = new Map<string, SequenceNode>();
  private readonly readers: readonly number[];

  constructor(
    private readonly model: SequentialModel<S>,
    private readonly seed: number,
  ) {
    this.readers = model.hasState ? model.readers.slice(0, readersMax) : model.readers;
  }

  async initial(): Promise<SequenceNode[]> {
    return [await this.identify(this.model.runs.root(this.seed))];
  }

  pathTo({ labels }: SequenceNode): { labels: readonly number[] } {
    return { labels };
  }

  async step(from: SequenceNode, label: number): Promise<RaceStep<SequenceNode>> {
    const node = from.after(label);
    const to = await this.identify(node);
    const { model } = this;
    const isWrite = model.hasState ? model.stateKey(node) !== model.stateKey(from) : to !== from;
    const { steps, requests } = node.reply!;
    return { to, isWrite, requests, kind: [isWrite, shapeOf(node.reply!), ...steps].join() };
  }

  /** Returns the first node that was found to have the same state. A warm cache counts as state. */
  private async identify(node: SequenceNode): Promise<SequenceNode> {
    const { model, nodeByKey } = this;
    const last = node.after(...this.readers);
    await model.runs.learn(last, [node]);
    const reads = last.lineage.slice(node.labels.length + 1);
    const key = [
      model.stateKey(node),
      ...reads.map((read) => `${model.replyKey(read)} ${read.reply!.steps.length}`),
    ].join();
    if (!nodeByKey.has(key)) nodeByKey.set(key, node);
    return nodeByKey.get(key)!;
  }
}

/** Keeps the words and booleans of a reply, which show its branch, and drops amounts and ids. */
function shapeOf({ threw, data }: Reply): string {
  const shape = JSON.stringify(data, (_, part: unknown) => {
    if (Array.isArray(part)) return part.length > 0;
    return typeof part === 'number' || (typeof part === 'string' && /\d/.test(part)) ? 0 : part;
  });
  return `${threw} ${shape}`;
}
