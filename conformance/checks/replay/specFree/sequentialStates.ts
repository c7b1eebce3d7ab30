/** The states that the code's sequential runs reach, as the starts of short races. */
import type { RaceModel, RacePath, RaceStep } from '../schedules/dependencies.ts';
import type { SequentialModel } from './sequentialModel.ts';
import type { SequenceNode } from './sequentialRuns.ts';
import { changedPlaces, fingerprint } from './snapshot.ts';
import type { Reply } from './transcript.ts';

export function sequentialStates<S>(model: SequentialModel<S>, seed: number): RaceModel {
  const learn = async (path: RacePath, labels: readonly number[]): Promise<SequenceNode[]> => {
    const last = model.runs.root(seed).after(...path.slice(1), ...labels);
    const nodes = last.lineage.slice(path.length - 1);
    await model.runs.learn(last, nodes);
    return nodes;
  };
  return {
    steps: async (path, labels) =>
      (await learn(path, labels)).slice(1).map((node) => (node.step ??= stepTo(node))),
    stateKey: async (path) => model.stateKey((await learn(path, []))[0]!),
  };
}

function stepTo({ reply, state, parent }: SequenceNode): RaceStep {
  const { steps, requests, results, data, isId } = reply!;
  const changes = changedPlaces(parent!.state!.data, state!.data);
  const kind = [changes.length > 0, shapeOf(reply!), ...steps].join();
  return { kind, changes, requests, results: [...results, isId ? '' : fingerprint(data)] };
}

/** Keeps the words and booleans of a reply, which show its branch, and drops amounts and ids. */
function shapeOf({ threw, data }: Reply): string {
  const shape = JSON.stringify(data, (_, part: unknown) => {
    if (Array.isArray(part)) return part.length > 0;
    return typeof part === 'number' || (typeof part === 'string' && /\d/.test(part)) ? 0 : part;
  });
  return `${threw} ${shape}`;
}
