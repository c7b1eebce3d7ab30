/**
 * Shows that the clients' histories of the Takeover models are a check of their own. The code takes
 * every step that it can under a model's script, and no state or guard is compared with the spec.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { checkRunHistory } from '../../../conformance/checks/linearize/historyView.ts';
import { readRecording } from '../../../conformance/checks/modelCheck/recordedGraph.ts';
import type { HistoryEvent } from '../../../conformance/project/binding/binding.ts';
import { historyOf } from '../../../conformance/project/binding/operation.ts';
import type { Operation } from '../../../conformance/project/binding/operation.ts';
import { ValueTable } from '../../../conformance/tla/value/table.ts';
import { viewOfGroup } from '../bindings/failover/world.ts';
import { historyEvent } from '../bindings/paxosGroup/history.ts';
import { mapByName } from '../bindings/paxosGroup/model.ts';
import type { Values } from '../bindings/paxosGroup/model.ts';
import { event, initialWorld, react, readBack } from '../bindings/takeover.ts';
import type { World } from '../bindings/takeover.ts';

const reactions = [
  'Promise',
  'ReceivePromise',
  'Join',
  'Accept',
  'ReceiveAccepted',
  'Commit',
  'Grant',
  'ReceiveGrant',
  'Reply',
  'StrongRead',
] as const;

function constantsOf(model: string): Values {
  const path = join(import.meta.dirname, `../../../specs/detection/recorded/${model}.graph`);
  const { constants } = readRecording(path, readFileSync(path)).facts;
  const table = new ValueTable();
  return mapByName(Object.keys(constants), (name) => table.value(table.parse(constants[name]!)));
}

function successorsOf(world: World): World[] {
  const reacted = world.settings.model.replicas.flatMap((r) =>
    reactions.flatMap((action) => react(world, { action, r })),
  );
  return [...event(world), ...reacted, ...readBack(world)];
}

function withSortedSets(_key: string, value: unknown): unknown {
  if (!(value instanceof Set)) return value;
  return [...value].map((element) => JSON.stringify(element, withSortedSets)).sort();
}

/** Every history that the code can produce if `fault` follows each of its steps. */
function historiesOf(model: string, fault = (world: World): World => world): Operation[][] {
  const visited = new Set<string>();
  const histories = new Map<string, Operation[]>();
  const visit = (world: World, events: readonly HistoryEvent[]): void => {
    const key = JSON.stringify([world.played, viewOfGroup(world.group), events], withSortedSets);
    if (visited.has(key)) return;
    visited.add(key);
    histories.set(JSON.stringify(events), historyOf(events));
    for (const next of successorsOf(world)) {
      const observed = historyEvent(world.group, next.group);
      visit(fault(next), observed === undefined ? events : [...events, observed]);
    }
  };
  visit(initialWorld(constantsOf(model)), []);
  return [...histories.values()].filter((history) => history.length > 0);
}

function forgetOldLeases(world: World): World {
  const { group } = world;
  const replicas = mapByName(group.model.replicas, (r) => ({ ...group.replicas[r]!, waits: [] }));
  return { ...world, group: { ...group, replicas } };
}

function resultsOf(call: string, histories: readonly Operation[][]): Set<unknown> {
  const returned = histories
    .flat()
    .filter(({ process, status }) => process === call && status === 'ok');
  return new Set(returned.map(({ result }) => result));
}

const verdictOf = (history: readonly Operation[]): string => checkRunHistory(history).verdict;

describe('the histories of a takeover', () => {
  it('are linearizable, whichever leader answers the read that overlaps the write', () => {
    const histories = historiesOf('MCTakeover-Reads');
    expect(new Set(histories.map(verdictOf))).toEqual(new Set(['ok']));
    expect(resultsOf('read', histories)).toEqual(new Set([null, 'write']));
    expect(resultsOf('readBack', histories)).toEqual(new Set(['write']));
  });

  it('expose a new leader that does not wait for the old lease', { tags: 'slow' }, () => {
    const histories = historiesOf('MCTakeover-Reads', forgetOldLeases);
    const violations = histories.filter((history) => verdictOf(history) === 'violation');
    expect(resultsOf('readBack', violations)).toEqual(new Set([null]));
  });

  it('show, among five members, the write that only one voter held', { tags: 'slow' }, () => {
    expect(resultsOf('read', historiesOf('MCTakeover-Five'))).toEqual(new Set(['write']));
  });
});
