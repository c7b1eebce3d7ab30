// Tests that message handlers are actions: in counts, gaps, counterexamples and bindings.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { conclude } from '../../../../conformance/base/verdict/conclude.ts';
import { reportedCheck, type ReportedCheck } from '../../reportedCheck.ts';
import type { ModelCheckOptions } from '../../../../conformance/checks/modelCheck/checkTypes.ts';
import { toBehaviourView } from '../../../../conformance/report/views/behaviourView.ts';
import { parseCfg } from '../../../../conformance/tla/spec/cfg.ts';
import { readSpecBehaviour } from '../../../../conformance/tla/spec/declarations.ts';
import { keepParser } from '../../../../conformance/tla/tlc/resident/residentParser.ts';
import { loadPicks } from '../../../../conformance/tla/transitions/picks.ts';
import { hasJava } from '../../tlcPresent.ts';

const timeoutMs = 120_000;
const all = String.raw`(OnPing(m) \/ OnPong(m) \/ OnNack(m))`;
/** Each is the same relation, so each has the same counts. */
const shapes = Object.entries({
  Guarded: String.raw`\E n \in Nodes : ReceiveAt(n)`,
  Direct: String.raw`\E m \in net : ${all}`,
  Case: String.raw`\E m \in net : Dispatch(m)`,
  Named: 'Receive',
  Bag: String.raw`\E m \in DOMAIN [x \in net |-> 1] : IF m.type = "ping" THEN OnPing(m) ELSE OnPong(m) \/ OnNack(m)`,
  Nested: String.raw`\E n \in Nodes : \E m \in {x \in net : x.to = n} : ${all}`,
  Tested: String.raw`\E m \in [type : {"ping", "pong"}, to : Nodes] : m \in net /\ ${all}`,
}).map(([name, text]) => ({ name, text }));

const spec = String.raw`---- MODULE Ping ----
EXTENDS Naturals
CONSTANT Rounds
VARIABLES net, round
Nodes == {1, 2}
Init == net = {} /\ round = 0
Send(m) == net' = net \cup {m}
Discard(m) == net' = net \ {m}
Start == round = 0 /\ round' = 1 /\ \E n \in Nodes : Send([type |-> "ping", to |-> n])
OnPing(m) == /\ m.type = "ping"
             /\ IF m.to > 0 THEN Send([m EXCEPT !.type = "pong"]) ELSE Discard(m)
             /\ UNCHANGED round
OnPong(m) == m.type = "pong" /\ round < Rounds /\ round' = round + 1 /\ Discard(m)
OnNack(m) == m.type = "nack" /\ Send(m) /\ UNCHANGED round
Receive == \E m \in net : ${all}
ReceiveAt(n) == \E k \in net : k.to = n /\ LET m == k IN ${all}
ReceiveLast(n) == \E k \in net : k.to = n /\ (OnPing(k) \/ OnPong(k))
Dispatch(m) == CASE m.type = "ping" -> OnPing(m) [] m.type = "pong" -> OnPong(m)
                 [] m.type = "nack" -> OnNack(m) [] OTHER -> FALSE
${shapes.map(({ name, text }) => String.raw`${name} == Start \/ ${text}`).join('\n')}
Silent == UNCHANGED <<net, round>> \/ Receive
Shadowed == Start \/ \E k \in Nodes : ReceiveLast(k)
Early == round < 2
====
`;

let folder = '';
let stopParser = (): Promise<void> => Promise.resolve();
const module = (): string => join(folder, 'Ping.tla');
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'bisim-handlers-'));
  writeFileSync(module(), spec);
  stopParser = keepParser();
});
afterAll(async () => {
  await stopParser();
  rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
});

const cfgOf = (next: string, rounds = 3): string =>
  `INIT Init\nNEXT ${next}\nCONSTANT Rounds = ${rounds}\n`;
const check = (
  cfg: string,
  checker: ModelCheckOptions['checker'] = 'engine',
): Promise<ReportedCheck> =>
  reportedCheck({ module: module(), cfg, libraryPaths: [] }, { timeoutMs, memoryMb: 512, checker });
const countsOf = ({ search }: ReportedCheck): [string, number][] =>
  search.coverage.flatMap(({ action, generated, initial }) =>
    initial ? [] : [[action, generated]],
  );
const neverTaken = ({ findings }: ReportedCheck): (string | undefined)[] =>
  findings.gaps.filter(({ id }) => id === 'action-never-taken').map(({ name }) => name);

/** For each node, a ping is answered in two states of each round, and a pong ends all but the last. */
const expectedCounts = (rounds: number): [string, number][] => [
  ['Start', 2],
  ['OnPing', 4 * rounds],
  ['OnPong', 2 * (rounds - 1)],
  ['OnNack', 0],
];

describe.skipIf(!hasJava)('handlers', { timeout: timeoutMs }, () => {
  it.each(shapes)('are counted by the engine, without their helpers: $name', async ({ name }) => {
    const result = await check(cfgOf(name));
    expect(countsOf(result)).toEqual(expectedCounts(3));
    expect(neverTaken(result)).toEqual(['OnNack']);
  });

  it('are counted alike in a search that is long enough to be memoized', async () => {
    expect(countsOf(await check(cfgOf('Guarded', 20_000)))).toEqual(expectedCounts(20_000));
  });

  it.each(shapes.slice(0, 2))('are counted by TLC: $name', { tags: 'full' }, async ({ name }) => {
    const result = await check(cfgOf(name), 'tlc');
    expect(countsOf(result)).toEqual(expectedCounts(3));
    expect(neverTaken(result)).toEqual(['OnNack']);
  });

  it.each(['engine', 'tlc'] as const)(
    'show their message in a counterexample of %s',
    async (checker) => {
      const { search, parameterNames } = await check(`${cfgOf('Named')}INVARIANT Early\n`, checker);
      const { steps, modelSteps } = toBehaviourView(search, { parameterNames });
      expect(steps.slice(2)).toMatchObject([
        { action: 'OnPing', args: [{ name: 'm', value: expect.stringContaining('"ping"') }] },
        { action: 'OnPong', args: [{ name: 'm', value: expect.stringContaining('"pong"') }] },
      ]);
      expect(modelSteps?.at(-1)?.action).toBe(search.trace!.at(-1)!.action);
    },
  );

  it('are accepted as never taken under the name of their caller only if that is idle', async () => {
    const policy = { accept: { 'action-never-taken:Receive': 'no messages are sent' } };
    const open = async (next: string): Promise<(string | undefined)[]> =>
      conclude((await check(cfgOf(next))).findings, policy)
        .gaps.filter(({ id, accepted }) => id === 'action-never-taken' && accepted === undefined)
        .map(({ name }) => name);
    expect(await open('Silent')).toEqual([]);
    expect(await open('Named')).toEqual(['OnNack']);
  });

  it('are the actions of a binding only if it names them, and then get their message', async () => {
    const source = (bound: string[]) => ({
      module: module(),
      cfg: parseCfg(cfgOf('Named')),
      bound,
    });
    const names = async (bound: string[]): Promise<string[]> =>
      (await readSpecBehaviour(source(bound))).actions.map(({ name }) => name);
    const handlers = ['Start', 'OnPing', 'OnPong', 'OnNack'];
    expect(await names(['Start', 'Receive'])).toEqual(['Start', 'Receive']);
    expect(await names(handlers)).toEqual(handlers);
    expect((await loadPicks(source(handlers), []))?.names).toMatchObject({ OnPong: ['m'] });
  });

  it('cannot be bound separately if their message has the name of an outer quantifier', async () => {
    const source = { module: module(), cfg: parseCfg(cfgOf('Shadowed')) };
    await expect(
      readSpecBehaviour({ ...source, bound: ['Start', 'OnPing', 'OnPong'] }),
    ).rejects.toMatchObject({ code: 'name-clash', next: expect.stringContaining('Rename one k') });
  });
});
