/** What the reports say about a violated rule. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Cluster } from '../../../../conformance/checks/fuzz/cluster.ts';
import { fuzzCluster } from '../../../../conformance/checks/fuzz/fuzzCluster.ts';
import { locateViolation } from '../../../../conformance/checks/fuzz/judge/locateViolation.ts';
import type { RuleCause, Rules } from '../../../../conformance/checks/fuzz/rules.ts';
import { fuzzOutcome } from '../../../../conformance/report/outcomes/fuzzOutcome.ts';
import {
  fuzzReportSchema,
  type FuzzReport,
} from '../../../../conformance/results/schemas/fuzzReport.ts';
import { fuzzText } from '../../../../conformance/report/text/fuzzText.ts';
import { terminalJson, terminalLines } from '../../../../conformance/report/text/terminalText.ts';
import { entryTables } from '../../../../conformance/report/views/entryTables.ts';
import { setOf, string } from '../../../../conformance/tla/engine/entry/values.ts';
import { htmlReport } from '../../../../conformance/ui/reporters/html/htmlReport.ts';
import { hasJava } from '../../tlcPresent.ts';
import { ToyProject } from '../../toyProject.ts';
import { entries, load, nodes, restart, violationsOf, type Step } from './scriptedRuns.ts';

it('blames no node for being in the set of all nodes', () => {
  const cause = { operands: [setOf(nodes.map((node) => string(node)))] } as unknown as RuleCause;
  expect(locateViolation({ name: '' }, cause, 'c', nodes).nodes).toEqual(['c']);
});

describe.skipIf(!hasJava)('a violation of a shipped rule', { timeout: 60_000 }, () => {
  let rules: Rules;
  beforeAll(async () => void (rules = await load('raft', 'term role commit log applied')), 60_000);
  const log = entries(1, 0, 7);
  const committed: Step[] = [
    ['a', { term: 1, role: 'leader', log }],
    ['b', { term: 1, log }],
    ['a', { commit: 2 }],
  ];

  it.each<[string, Step, string[], number?]>([
    ['OneLeader', ['b', { role: 'leader' }], ['b', 'a']],
    ['OnQuorum', ['b', { log: entries(1, 0) }, restart], ['b', 'a'], 2],
    ['Agreement', ['c', { log: entries(2, 8), commit: 1 }], ['c'], 1],
    ['LogMatching', ['c', { log: entries(1, 0, 8) }], ['c', 'a'], 2],
    ['TermGrows', ['b', { term: 0 }], ['b']],
  ])('has the nodes and the index for %s', (rule, step, named, index) => {
    const [violation] = violationsOf(rules, [...committed, step]);
    // The search goes on to other runs before a report asks for the explanation.
    violationsOf(rules, []);
    const place = locateViolation({ name: '' }, violation!.explain!(), step[0], nodes);
    expect([place.falseConjunct?.definitions[0], place.nodes, place.index]).toEqual([
      rule,
      named,
      index,
    ]);
  });
});

describe.skipIf(!hasJava)("a violation of a user's action property", { timeout: 60_000 }, () => {
  const toy = new ToyProject({
    'Same.tla': String.raw`---- MODULE Same ----
EXTENDS ClusterRules
\* Nodes decide alike.
Same == [][\A peer \in Nodes : \A slot \in DOMAIN After.decided \cap DOMAIN node[peer].decided :
             After.decided[slot] = node[peer].decided[slot]]_node
====`,
    'Same.cfg': 'PROPERTY Same',
  });
  afterAll(() => toy.remove());
  const cluster: Cluster<{ own: string; decided: string[] }, never> = {
    name: 'stubborn',
    nodes: ['oslo', 'lima'],
    start: ({ name }) => ({ own: `<${name}>`, decided: ['x'] }),
    receive: () => undefined,
    timers: { decide: (node) => void (node.decided = ['x', node.own]) },
    view: ({ decided }) => ({ decided }),
  };
  let report: FuzzReport;
  beforeAll(async () => {
    report = await fuzzCluster({ cluster }, { from: toy.root, rules: './Same.tla', steps: 300 });
  }, 60_000);

  it('has its nodes, slot and false conjunct in the JSON', () => {
    const { failure } = fuzzReportSchema.parse(report);
    expect(failure!.nodes!.toSorted()).toEqual(['lima', 'oslo']);
    expect(failure).toMatchObject({
      index: 2,
      falseConjunct: { text: 'After.decided[slot] = node[peer].decided[slot]', line: 5 },
    });
  });

  it('has them in the text, with the entries that differ', () => {
    const text = fuzzText(report);
    expect(text).toMatch(/alike\. It fails at slot 2 after a step of node \w+, and involves \w+\./);
    expect(text).toMatch(/Same\.tla:5:\d+: .* is false for peer = "\w+", slot = 2/);
    expect(text).toMatch(/\n {2}oslo +"x" +\["<oslo>"\]\n {2}lima +"x" +\["<lima>"\]\n/);
  });

  it('marks those entries on the page, and numbers the events as the text does', async () => {
    const outcome = fuzzOutcome(report);
    // The command takes the report out of the page, once it has stored it for the explorer.
    const counterexamples = outcome.page!.counterexamples!.map(
      ({ fuzzReport: _, ...view }) => view,
    );
    const page = await htmlReport({ ...outcome, page: { ...outcome.page!, counterexamples } });
    const all = (pattern: RegExp): string[] => [...page.matchAll(pattern)].map(([, text]) => text!);
    expect(all(/<mark class="bad">&quot;&lt;(\w+)/g)).toEqual(['oslo', 'lima']);
    expect(all(/>(\w+) ↓</g)).toEqual(['Step', 'Step']);
    expect(all(/class="lane-step">(\d+)/g)).toEqual(['0', '1', '2']);
    expect(new Set(all(/class="number">(\d+)/g))).toEqual(new Set(['0', '1', '2']));
  });

  it('aligns logs by index, and marks a missing entry only at the index of the violation', () => {
    const views = {
      a: JSON.stringify({ base: 1, log: entries(1, 7, 8) }),
      b: JSON.stringify({ log: [...entries(1, 0), { term: 2, change: true }] }),
      c: 'not JSON',
    };
    const [table] = entryTables({ ...report.failure!, views, index: 3 });
    const rows = table!.rows.map(({ cells }) =>
      cells.map(({ text, isMarked }) => (isMarked ? `[${text}]` : text)).join(' '),
    );
    expect([table!.indexes, rows]).toEqual([
      [2, 3],
      ['[1:7] 1:8', '[2:change] [-]', '- [-]'],
    ]);
  });
});

describe("an adapter's text", () => {
  it('cannot form a command from two pieces of its output', () => {
    const text = [':', ':warning::x\u001b[2J\n', '::error::y'].map(terminalLines).join('');
    expect(text).toBe(':\n:warning::x\\u001b[2J\n:\\:error::y\n');
  });

  it('has no control character or command in JSON, and the same value', () => {
    const value = { text: '\u009b2J ##[error]x \u001b' };
    expect(terminalJson(value)).toBe(String.raw`{"text":"\u009b2J ##\u005berror]x \u001b"}`);
    expect(JSON.parse(terminalJson(value))).toEqual(value);
  });
});
