/** Runs the example of a network in docs/bisim/reference/binding.md as the page prints it. */
import { mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import type { ReplayReport } from '../../../../conformance/results/schemas/replayReport.ts';
import { runInProcess } from '../../runInProcess.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';
import { ToyProject } from '../../toyProject.ts';

const repository = join(import.meta.dirname, '../../../..');
const manualPage = readFileSync(join(repository, 'docs/bisim/reference/binding.md'), 'utf8');
const binding = /```ts test=\S+\n([^]*?)```/.exec(manualPage)![1]!;

const spec = String.raw`---- MODULE Gossip ----
EXTENDS Naturals
VARIABLES term, peers, msgs
Node == {"a", "b"}
Init == /\ term = [n \in Node |-> 0]
        /\ peers = [n \in Node |-> Node \ {n}]
        /\ msgs = [to : Node, term : {1}]
Receive(n) == \E m \in msgs :
  /\ m.to = n /\ m.term > term[n]
  /\ term' = [term EXCEPT ![n] = m.term]
  /\ msgs' = (msgs \ {m}) \cup [to : peers[n], term : {m.term, m.term + 1} \cap 1..5]
  /\ UNCHANGED peers
Next == \E n \in Node : Receive(n)
====
`;

const code = `export interface Node { term: number; peers: string[] }
export interface Message { to: string; term: number }
export const start = (names: string[]) => ({
  nodes: Object.fromEntries(names.map((n) => [n, { term: 0, peers: names.filter((q) => q !== n) }])),
  msgs: names.map((to) => ({ to, term: 1 })),
});
export function receive(node: Node, { term }: Message) {
  if (term <= node.term) return undefined;
  const terms = [term, term + 1].filter((each) => each <= 5);
  const replies = node.peers.flatMap((to) => terms.map((each) => ({ to, term: each })));
  return { node: { ...node, term }, replies };
}
`;

describe.skipIf(!hasJava)('the example of docs/bisim/reference/binding.md (needs Java)', () => {
  let project: ToyProject;
  beforeAll(async () => {
    const model = { model: 'Gossip', cfg: 'Gossip.cfg', mode: 'check', replay: true };
    project = new ToyProject({
      'bisim.config.ts':
        "export default { parallel: 1, specDirectories: [{ specs: 'specs', binding: 'test/gossip.ts' }], libraries: [] };\n",
      'specs/Gossip.tla': spec,
      'specs/Gossip.cfg': 'INIT Init\nNEXT Next\nCHECK_DEADLOCK FALSE\n',
      'specs/models.json': { models: [{ ...model, expect: { verdict: 'ok' } }] },
      'src/gossip.ts': code,
      'test/gossip.ts': binding,
    });
    mkdirSync(join(project.root, 'node_modules'));
    symlinkSync(repository, join(project.root, 'node_modules/bisim'));
    // The project has its own cache, so without this the jar would be downloaded again.
    vi.stubEnv('TLA2TOOLS_JAR', (await testJar()).path);
  });
  afterAll(() => {
    vi.unstubAllEnvs();
    project.remove();
  });

  async function run(...args: string[]): Promise<string> {
    const { exitCode, stdout, stderr } = await runInProcess(project, args);
    expect(exitCode, stdout + stderr).toBe(0);
    return stdout;
  }
  const replay = (file: string, ...flags: string[]): Promise<string> =>
    run('replay', file, '--config', 'specs/Gossip.cfg', ...flags);

  it('conforms', { tags: 'full' }, async () => {
    const report = JSON.parse(await replay('test/gossip.ts', '--json')) as ReplayReport;
    expect(report).toMatchObject({ verdict: 'ok', replayed: report.edges });
  });
});
