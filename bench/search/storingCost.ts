/** Reads from a CPU profile what the storing thread still does for a state that it hands to a worker. */
import { readFileSync } from 'node:fs';
import type { Profiler } from 'node:inspector';

/** A worker returns a state unexpanded if a successor has a value that the tables lack. */
type SerialPart = 'storing' | 'returned states' | 'sending';
type Part = SerialPart | 'own states' | 'other';

function partOf(functionName: string, outer: Part): Part {
  if (outer === 'storing' && functionName === 'expand') return 'returned states';
  if (outer !== 'other') return outer;
  if (functionName === '#merge') return 'storing';
  if (functionName === '#expandUpTo') return 'own states';
  return functionName === 'send' ? 'sending' : 'other';
}

function countSamples({ nodes }: Profiler.Profile): Record<Part, number> {
  const samples = { storing: 0, 'returned states': 0, sending: 0, 'own states': 0, other: 0 };
  const nodesById = new Map(nodes.map((node) => [node.id, node]));
  const pending: [Profiler.ProfileNode, Part][] = [[nodes[0]!, 'other']];
  for (const [{ callFrame, hitCount = 0, children = [] }, outer] of pending) {
    const part = partOf(callFrame.functionName, outer);
    samples[part] += hitCount;
    for (const id of children) pending.push([nodesById.get(id)!, part]);
  }
  return samples;
}

/** Each part is a fraction of the time that the thread would need to expand those states itself. */
export function storingCost(
  profilePath: string,
  stateCount: number,
  delegatedCount: number,
): Record<SerialPart, number> {
  const samples = countSamples(JSON.parse(readFileSync(profilePath, 'utf8')) as Profiler.Profile);
  if (samples.storing === 0 || samples['own states'] === 0)
    throw new Error('the profile lacks #merge or #expandUpTo, which may have been renamed');
  const returned = samples['returned states'];
  const perState = (samples['own states'] + returned) / (stateCount - delegatedCount);
  const alone = perState * delegatedCount + returned;
  return {
    storing: samples.storing / alone,
    'returned states': returned / alone,
    sending: samples.sending / alone,
  };
}
