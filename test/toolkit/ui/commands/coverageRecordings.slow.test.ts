/**
 * Tests mapping recorded events to edges of the state graph, which shows how much of a spec the
 * implementation's traces cover.
 *
 * A tour is a path through the graph. A silent action may happen without being recorded, and a
 * composed event stands for several actions. A recorded change is either a whole new value (`is`)
 * or a list of partial updates (`parts`).
 */
import { describe, expect, it } from 'vitest';
import { stateOf } from '../../../../conformance/tla/graph/graph.ts';
import { edgeTours, type Path } from '../../../../conformance/tla/graph/tour.ts';
import { GraphSystem } from '../../../../conformance/tla/transitions/graphSystem.ts';
import { GraphMatch } from '../../../../conformance/checks/validate/graphTrace.ts';
import type { TraceRules } from '../../../../conformance/checks/validate/tracePlan.ts';
import type {
  RecordedChange,
  RecordedEvent,
} from '../../../../conformance/project/recording/recording.ts';
import type { TlaValue } from '../../../../conformance/tla/value/value.ts';
import { parameterNames, votingGraph } from '../../checks/replay/voting.ts';

const graph = votingGraph();
const [tour] = [...edgeTours(graph, { maxLength: 12 })].sort(
  (a, b) => b.edges.length - a.edges.length,
) as [Path];
const tourEdges = [...tour.edges];
const parametersByAction: Readonly<Record<string, readonly string[]>> = parameterNames;
const defaultRules: TraceRules = {
  hidden: [],
  silent: [],
  silentMax: 2,
  composed: {},
  optional: [],
};

/**
 * Builds an event as the recorder writes it: the action, its arguments and the changed variables.
 */
function eventOf(edge: number, before: number, line: number): RecordedEvent {
  const { action, args } = graph.labels[graph.edgeLabel[edge]!]!;
  const [stateBefore, stateAfter] = [
    stateOf(graph, before),
    stateOf(graph, graph.edgeTarget[edge]!),
  ];
  const id = (value: TlaValue | undefined): number => graph.values.intern(value!);
  const changed = Object.entries(stateAfter).filter(
    ([name, value]) => id(stateBefore[name]) !== id(value),
  );
  const changes = changed.map(([name, value]): [string, RecordedChange] => [
    name,
    { kind: 'is', value },
  ]);
  return {
    file: 'f',
    line,
    clock: line,
    process: 'p',
    actions: [action],
    partial: false,
    args: [new Map(parametersByAction[action]!.map((name, i) => [name, args[i]!]))],
    changed: new Map(changes),
  };
}

const events = tourEdges.map((edge, i) =>
  eventOf(edge, i === 0 ? tour.start : graph.edgeTarget[tourEdges[i - 1]!]!, i + 1),
);
/**
 * Matches the events against the graph. Returns the edges taken and the number of events matched.
 */
function follow(items: readonly RecordedEvent[], rules: Partial<TraceRules> = {}) {
  const system = new GraphSystem(graph, parameterNames);
  const match = new GraphMatch(
    system,
    { starts: [], events: items },
    { ...defaultRules, ...rules },
  );
  return {
    edges: match.edges().flatMap((candidates) => candidates.slice(0, 1)),
    followed: match.result.matched,
  };
}
const fullMatch = { edges: tourEdges, followed: events.length };

describe('a recording on the state graph', () => {
  it('follows the recorded edges, even without arguments or action names', () => {
    expect(follow(events)).toEqual(fullMatch);
    expect(follow(events.map((event) => ({ ...event, args: [] })))).toEqual(fullMatch);
    expect(follow(events.map((event) => ({ ...event, actions: [], args: [] })))).toEqual(fullMatch);
  });

  it('stays in its state on a stuttering step, and stops where no edge matches', () => {
    const stutter = { ...events[0]!, actions: ['stutter'], args: [], changed: new Map() };
    expect(follow([stutter, ...events])).toEqual({ ...fullMatch, followed: events.length + 1 });
    const impossible = { kind: 'is', value: 'nothing of the kind' } as const;
    const diverging = events.with(3, { ...events[3]!, changed: new Map([['msgs', impossible]]) });
    expect(follow(diverging)).toEqual({ edges: tourEdges.slice(0, 3), followed: 3 });
  });

  it('matches partly observed values, as validate does', () => {
    const eventWithMessageCount = (size: number): RecordedEvent => ({
      ...events[0]!,
      changed: new Map([['msgs', { kind: 'is', value: { '#size': size } }]]),
    });
    expect(follow([eventWithMessageCount(1)])).toEqual({
      edges: tourEdges.slice(0, 1),
      followed: 1,
    });
    expect(follow([eventWithMessageCount(2)]).followed).toBe(0);
  });

  it('takes silent steps between events, and several steps for a composed event', () => {
    const withoutProposals = events.filter(({ actions }) => actions[0] !== 'Propose');
    const silentRules = { silent: ['Propose'], silentMax: 2, hidden: ['msgs'] };
    const found = follow(withoutProposals, silentRules);
    expect(found.followed).toBe(withoutProposals.length);
    expect(found.edges.length).toBeGreaterThan(withoutProposals.length);
    expect(follow(withoutProposals).followed).toBeLessThan(withoutProposals.length);
    const [first, second] = events as [RecordedEvent, RecordedEvent];
    const combinedEvent = {
      ...second,
      actions: [...first.actions, ...second.actions],
      args: [...first.args, ...second.args],
      changed: new Map([...first.changed!, ...second.changed!]),
    };
    expect(follow([combinedEvent, ...events.slice(2)])).toEqual({
      edges: tourEdges,
      followed: events.length - 1,
    });
    const namedCompositeEvents = [
      { ...combinedEvent, actions: ['Both'], args: [] },
      ...events.slice(2),
    ];
    const composed = follow(namedCompositeEvents, { composed: { Both: combinedEvent.actions } });
    expect(composed.edges.slice(2)).toEqual(tourEdges.slice(2));
    expect(follow(namedCompositeEvents).followed).toBe(0);
  });

  it('applies partial updates as the spec would', () => {
    const proposeMessage = (bal: number) => ({ type: 'propose', bal });
    const event = (action: string, arg: object, changed: Record<string, RecordedChange>) => ({
      ...events[0]!,
      actions: [action],
      args: [new Map(Object.entries(arg) as [string, TlaValue][])],
      changed: new Map(Object.entries(changed)),
    });
    const partialUpdate = (
      ...items: (RecordedChange & { kind: 'parts' })['parts']
    ): RecordedChange => ({
      kind: 'parts',
      parts: items,
    });
    const add = (bal: number) =>
      partialUpdate({ path: [], kind: 'add', value: new Set([proposeMessage(bal)]) });
    const voteChanges = (bal: number, a = 'a1') => ({
      promised: partialUpdate({ path: [a], kind: 'put', value: bal }),
      votes: partialUpdate({ path: [a], kind: 'add', value: new Set([bal]) }),
    });
    const valid = [
      event('Propose', { b: 1 }, { msgs: add(1) }),
      event('Vote', { a: 'a1' }, voteChanges(1)),
      event(
        'Forget',
        { a: 'a1' },
        { votes: partialUpdate({ path: ['a1'], kind: 'remove', value: new Set([1]) }) },
      ),
    ];
    expect(follow(valid).followed).toBe(3);
    expect(follow(valid.with(1, event('Vote', { a: 'a1' }, voteChanges(2)))).followed).toBe(1);
    expect(follow(valid.with(1, event('Vote', { a: 'a1' }, voteChanges(1, 'a9')))).followed).toBe(
      1,
    );
    const appendChange = partialUpdate({ path: ['a1'], kind: 'append', value: [1] });
    const appended = { ...voteChanges(1), votes: appendChange };
    expect(follow(valid.with(1, event('Vote', { a: 'a1' }, appended))).followed).toBe(1);
    const dropped = {
      ...voteChanges(1),
      votes: partialUpdate({ path: ['a1'], kind: 'drop', value: 1 }),
    };
    expect(follow(valid.with(1, event('Vote', { a: 'a1' }, dropped))).followed).toBe(1);
  });
});
