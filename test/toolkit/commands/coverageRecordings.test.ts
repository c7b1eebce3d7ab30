/**
 * Tests mapping recorded events to edges of the state graph, which shows how much of a spec the
 * implementation's traces cover.
 */
import { describe, expect, it } from 'vitest';
import { stateOf } from '../../../conformance/graph/graph.ts';
import { edgeTours, type Path } from '../../../conformance/graph/tour.ts';
import { GraphSystem } from '../../../conformance/system/graphSystem.ts';
import { GraphMatch } from '../../../conformance/validate/graphTrace.ts';
import type { TraceRules } from '../../../conformance/validate/tracePlan.ts';
import type { RecordedChange, RecordedEvent } from '../../../conformance/recording/recording.ts';
import type { TlaValue } from '../../../conformance/value/value.ts';
import { parameterNames, votingGraph } from '../replay/voting.ts';

const graph = votingGraph();
const [tour] = [...edgeTours(graph, { maxLength: 12 })].sort(
  (a, b) => b.edges.length - a.edges.length,
) as [Path];
const tourEdges = [...tour.edges];
const names: Readonly<Record<string, readonly string[]>> = parameterNames;
const plain: TraceRules = { hidden: [], silent: [], silentMax: 2, composed: {}, optional: [] };

/**
 * Builds an event as the recorder writes it: the action, its arguments and the changed variables.
 */
function eventOf(edge: number, before: number, line: number): RecordedEvent {
  const { action, args } = graph.labels[graph.edgeLabel[edge]!]!;
  const [old, now] = [stateOf(graph, before), stateOf(graph, graph.edgeTarget[edge]!)];
  const id = (value: TlaValue | undefined): number => graph.values.intern(value!);
  const changed = Object.entries(now).filter(([name, value]) => id(old[name]) !== id(value));
  const is = changed.map(([name, value]): [string, RecordedChange] => [
    name,
    { kind: 'is', value },
  ]);
  return {
    ...{ file: 'f', line, clock: line, process: 'p', actions: [action], partial: false },
    args: [new Map(names[action]!.map((name, i) => [name, args[i]!]))],
    changed: new Map(is),
  };
}

const events = tourEdges.map((edge, i) =>
  eventOf(edge, i === 0 ? tour.start : graph.edgeTarget[tourEdges[i - 1]!]!, i + 1),
);
function followed(all: readonly RecordedEvent[], rules: Partial<TraceRules> = {}) {
  const system = new GraphSystem(graph, parameterNames);
  const match = new GraphMatch(system, { starts: [], events: all }, { ...plain, ...rules });
  return {
    edges: match.edges().flatMap((each) => each.slice(0, 1)),
    followed: match.result.matched,
  };
}
const end = { edges: tourEdges, followed: events.length };

describe('a recording on the state graph', () => {
  it('follows the recorded edges, even without arguments or action names', () => {
    expect(followed(events)).toEqual(end);
    expect(followed(events.map((event) => ({ ...event, args: [] })))).toEqual(end);
    expect(followed(events.map((event) => ({ ...event, actions: [], args: [] })))).toEqual(end);
  });

  it('stays in its state on a stuttering step, and stops where no edge matches', () => {
    const rest = { ...events[0]!, actions: ['stutter'], args: [], changed: new Map() };
    expect(followed([rest, ...events])).toEqual({ ...end, followed: events.length + 1 });
    const wrong = { kind: 'is', value: 'nothing of the kind' } as const;
    const strayed = events.with(3, { ...events[3]!, changed: new Map([['msgs', wrong]]) });
    expect(followed(strayed)).toEqual({ edges: tourEdges.slice(0, 3), followed: 3 });
  });

  it('matches partly observed values, as validate does', () => {
    const sized = (size: number): RecordedEvent => ({
      ...events[0]!,
      changed: new Map([['msgs', { kind: 'is', value: { '#size': size } }]]),
    });
    expect(followed([sized(1)])).toEqual({ edges: tourEdges.slice(0, 1), followed: 1 });
    expect(followed([sized(2)]).followed).toBe(0);
  });

  it('takes silent steps between events, and several steps for a composed event', () => {
    const unsaid = events.filter(({ actions }) => actions[0] !== 'Propose');
    const quiet = { silent: ['Propose'], silentMax: 2, hidden: ['msgs'] };
    const found = followed(unsaid, quiet);
    expect(found.followed).toBe(unsaid.length);
    expect(found.edges.length).toBeGreaterThan(unsaid.length);
    expect(followed(unsaid).followed).toBeLessThan(unsaid.length);
    const [first, second] = events as [RecordedEvent, RecordedEvent];
    const both = {
      ...second,
      actions: [...first.actions, ...second.actions],
      args: [...first.args, ...second.args],
      changed: new Map([...first.changed!, ...second.changed!]),
    };
    expect(followed([both, ...events.slice(2)])).toEqual({
      edges: tourEdges,
      followed: events.length - 1,
    });
    const named = [{ ...both, actions: ['Both'], args: [] }, ...events.slice(2)];
    const composed = followed(named, { composed: { Both: both.actions } });
    expect(composed.edges.slice(2)).toEqual(tourEdges.slice(2));
    expect(followed(named).followed).toBe(0);
  });

  it('applies partial updates as the spec would', () => {
    const proposed = (bal: number) => ({ type: 'propose', bal });
    const event = (action: string, arg: object, changed: Record<string, RecordedChange>) => ({
      ...events[0]!,
      actions: [action],
      args: [new Map(Object.entries(arg) as [string, TlaValue][])],
      changed: new Map(Object.entries(changed)),
    });
    const parts = (...all: (RecordedChange & { kind: 'parts' })['parts']): RecordedChange => ({
      ...{ kind: 'parts', parts: all },
    });
    const add = (bal: number) => parts({ path: [], kind: 'add', value: new Set([proposed(bal)]) });
    const voted = (bal: number, a = 'a1') => ({
      promised: parts({ path: [a], kind: 'put', value: bal }),
      votes: parts({ path: [a], kind: 'add', value: new Set([bal]) }),
    });
    const right = [
      event('Propose', { b: 1 }, { msgs: add(1) }),
      event('Vote', { a: 'a1' }, voted(1)),
      event(
        'Forget',
        { a: 'a1' },
        { votes: parts({ path: ['a1'], kind: 'remove', value: new Set([1]) }) },
      ),
    ];
    expect(followed(right).followed).toBe(3);
    expect(followed(right.with(1, event('Vote', { a: 'a1' }, voted(2)))).followed).toBe(1);
    expect(followed(right.with(1, event('Vote', { a: 'a1' }, voted(1, 'a9')))).followed).toBe(1);
    const more = parts({ path: ['a1'], kind: 'append', value: [1] });
    const appended = { ...voted(1), votes: more };
    expect(followed(right.with(1, event('Vote', { a: 'a1' }, appended))).followed).toBe(1);
    const less = { ...voted(1), votes: parts({ path: ['a1'], kind: 'drop', value: 1 }) };
    expect(followed(right.with(1, event('Vote', { a: 'a1' }, less))).followed).toBe(1);
  });
});
