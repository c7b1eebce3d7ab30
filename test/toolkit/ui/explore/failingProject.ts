/**
 * The files of a project in which every kind of check fails. It models a water tank. The spec has
 * properties that do not hold, each of the three implementations (two bindings and an adapter
 * program) has a bug, and the recorded trace violates the spec.
 */

const spec = String.raw`---- MODULE Tank ----
EXTENDS Naturals
CONSTANT Max
ASSUME Max \in Nat /\ Max > 0
VARIABLES level, last
Init == level = 0 /\ last = "none"
Fill(n) == level + n <= Max /\ level' = level + n /\ last' = "fill"
Drain == level > 0 /\ level' = 0 /\ last' = "drain"
Next == Drain \/ \E n \in {1} : Fill(n)
Spec == Init /\ [][Next]_<<level, last>> /\ WF_level(Next)
TypeOK == level \in 0..Max /\ last \in {"none", "fill", "drain"}
Low == level < 2
Small == level < 5
Inv == TypeOK /\ Small
Settles == <>[](level = 0)
Percent == [level |-> level * 50]
====
`;

const cfg = 'SPECIFICATION Spec\nCONSTANT Max = 2\n';
const commonBindingFields = "name: 'tank', spec: 'specs/Tank.tla', hidden: ['last']";

/** Bug: Drain removes only one unit. */
const pureBinding = `export default {
  ${commonBindingFields},
  init: () => ({ level: 0 }),
  view: (tank) => tank,
  actions: {
    Fill: ({ level }) => (level < 2 ? { level: level + 1 } : undefined),
    Drain: ({ level }) => (level > 0 ? { level: level - 1 } : undefined),
  },
};`;

/** Bug: Drain throws if the tank is full, and otherwise removes only one unit. */
const runningBinding = `export default {
  ${commonBindingFields},
  start: () => ({ level: 0 }),
  observe: (tank) => ({ ...tank }),
  actions: {
    Fill: (tank) => tank.level < 2 && void tank.level++,
    Drain(tank) {
      if (tank.level === 2) throw new Error('the valve is stuck');
      return tank.level > 0 && void tank.level--;
    },
  },
};`;

/** Bug: Fill exceeds the maximum. */
const adapter = `import { createInterface } from 'node:readline';
const reply = (message) => console.log('@bisim ' + JSON.stringify(message));
let level;
for await (const line of createInterface({ input: process.stdin })) {
  const { bisim, start, steps = [] } = JSON.parse(line);
  if (bisim) reply({ version: 1, actions: ['Fill', 'Drain'], hidden: ['last'] });
  if (start) reply({ state: { level: (level = 0) } });
  for (const { action } of steps) {
    const refused = action === 'Drain' && level === 0;
    level = action === 'Fill' ? level + 1 : 0;
    reply({ refused, state: { level } });
  }
}`;

/** The last Fill exceeds Max. */
const recording = [
  { bisim: 'trace', version: 1, process: 'pump', constants: { Max: 3 } },
  ...[1, 2, 3, 4].map((level) => ({ action: 'Fill', args: { n: 1 }, changed: { level } })),
];

export const failingFiles = {
  'bisim.config.ts':
    "export default { parallel: 1, specDirectories: [{ specs: 'specs', binding: 'pure.ts' }], libraries: [] };",
  'specs/Tank.tla': spec,
  'specs/Tank.cfg': cfg,
  'specs/Low.cfg': `${cfg}INVARIANT Low`,
  'specs/Alias.cfg': `${cfg}INVARIANT Low ALIAS Percent`,
  'specs/Live.cfg': `${cfg}PROPERTY Settles`,
  'specs/models.json': {
    models: [
      { model: 'Tank', cfg: 'Tank.cfg', mode: 'check', replay: true, expect: { verdict: 'ok' } },
    ],
  },
  'specs/mutants.json': [],
  'pure.ts': pureBinding,
  'running.ts': runningBinding,
  'the adapter.js': adapter,
  'recorded.mjs': `export default { ${commonBindingFields}, model: 'specs/Tank.cfg', records: true, runConstants: ['Max'] };`,
  'run.ndjson': recording.map((line) => `${JSON.stringify(line)}\n`).join(''),
};
