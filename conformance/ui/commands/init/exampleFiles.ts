/**
 * The example project that `bisim init` writes: a lock with a queue of waiting clients, with its
 * spec, code, binding and test. It is deliberately small, because users read it once and then
 * replace it. It must pass all checks as generated.
 */
import { configText } from './configText.ts';

const spec = String.raw`-------------------------------- MODULE Lock --------------------------------
(***************************************************************************)
(* A lock with a queue of waiting clients.  Replace this module with your  *)
(* own protocol, but keep the form of Next: one action per line, over      *)
(* constant sets.  Choose state-dependent values inside an action.         *)
(***************************************************************************)
EXTENDS Naturals, Sequences

CONSTANTS
  Clients, \* the clients that may request the lock
  Nobody   \* the holder of a free lock

ASSUME Nobody \notin Clients

VARIABLES
  holder, \* the client that has the lock, or Nobody
  line    \* the FIFO queue of waiting clients

vars == <<holder, line>>

Waiting == {line[i] : i \in 1..Len(line)}

TypeOK ==
  /\ holder \in Clients \cup {Nobody}
  /\ line \in Seq(Clients)

Init ==
  /\ holder = Nobody
  /\ line = <<>>

(* Client c, who neither has the lock nor waits for it, joins the line. *)
Ask(c) ==
  /\ c # holder
  /\ c \notin Waiting
  /\ line' = Append(line, c)
  /\ UNCHANGED holder

(* The lock is free: the first in line gets it. *)
Grant ==
  /\ holder = Nobody
  /\ line # <<>>
  /\ holder' = Head(line)
  /\ line' = Tail(line)

(* Client c releases the lock. *)
GiveBack(c) ==
  /\ holder = c
  /\ holder' = Nobody
  /\ UNCHANGED line

Next ==
  \/ \E c \in Clients : Ask(c)
  \/ Grant
  \/ \E c \in Clients : GiveBack(c)

Spec ==
  /\ Init
  /\ [][Next]_vars
  /\ WF_vars(Grant)
  /\ \A c \in Clients : WF_vars(GiveBack(c))

(* The holder is not waiting, and no client is in the line twice. *)
LineInv ==
  /\ holder \notin Waiting
  /\ \A i, j \in 1..Len(line) : line[i] = line[j] => i = j

(* Every waiting client eventually gets the lock. *)
ServedProp == \A c \in Clients : c \in Waiting ~> holder = c
=============================================================================
`;

const cfg = `SPECIFICATION Spec
CONSTANTS
  Clients = {"ann", "bob", "cy"}
  Nobody = "nobody"
INVARIANTS
  TypeOK
  LineInv
PROPERTIES
  ServedProp
CHECK_DEADLOCK TRUE
`;

const models = {
  models: [
    {
      model: 'Lock',
      cfg: 'Lock.cfg',
      mode: 'check',
      replay: true,
      expect: { verdict: 'ok', distinct: 31 },
      about: 'Three clients: every client is served.',
    },
  ],
  mutants: 'mutants.json',
};

/** Seeded bugs. The model `killedBy` must detect each, and `control` must pass without it. */
const mutants = [
  {
    id: 'spec-jump-the-line',
    title: 'a client that waits may ask again',
    file: 'specs/Lock.tla',
    find: '  /\\ c \\notin Waiting\n',
    replace: '',
    killedBy: 'Lock',
    property: 'LineInv',
    control: 'Lock',
  },
  {
    id: 'code-keep-the-line',
    title: 'the client that gets the lock stays in the line',
    file: 'src/lock.ts',
    find: 'line: rest',
    replace: 'line: lock.line',
    killedBy: 'Lock',
    property: 'replay',
    control: 'Lock',
  },
];

const code = `/** A lock whose clients queue in \`line\`. Each function is one step; \`undefined\` means not enabled. */
export interface Lock {
  readonly holder: string | undefined;
  readonly line: readonly string[];
}

export const free: Lock = { holder: undefined, line: [] };

export function ask(lock: Lock, client: string): Lock | undefined {
  if (lock.holder === client || lock.line.includes(client)) return undefined;
  return { ...lock, line: [...lock.line, client] };
}

export function grant(lock: Lock): Lock | undefined {
  const [first, ...rest] = lock.line;
  if (lock.holder !== undefined || first === undefined) return undefined;
  return { holder: first, line: rest };
}

export function giveBack(lock: Lock, client: string): Lock | undefined {
  return lock.holder === client ? { ...lock, holder: undefined } : undefined;
}
`;

const binding = `/** Maps the code's functions to the actions of specs/Lock.tla, and its state to the variables. */
import { defineBinding } from 'bisim';
import { ask, free, giveBack, grant, type Lock } from '../src/lock.ts';

export const lock = defineBinding<Lock>({
  name: 'lock',
  spec: 'specs/Lock.tla',
  model: 'specs/Lock.cfg',
  init: () => free,
  view: ({ holder, line }) => ({ holder: holder ?? 'nobody', line }),
  actions: {
    Ask: (state, { c }: { c: string }) => ask(state, c),
    Grant: (state) => grant(state),
    GiveBack: (state, { c }: { c: string }) => giveBack(state, c),
  },
});
`;

const test = `/** Model-based test: the code must take every step that the model allows, and no other. */
import { conformanceSuite } from 'bisim/vitest';
import { lock } from './lockBinding.ts';

conformanceSuite(lock);
`;

const config = configText([
  "rooms: [{ specs: 'specs', binding: 'test/lockBinding.ts', code: ['src'] }]",
]);

const vitestConfig = `import { bisimPlugin } from 'bisim/vitest';
import { defineConfig } from 'vitest/config';

// The plugin makes watch mode rerun the affected tests when a spec changes.
export default defineConfig({ plugins: [bisimPlugin()] });
`;

const tsconfig = {
  compilerOptions: {
    target: 'ES2023',
    module: 'nodenext',
    allowImportingTsExtensions: true,
    noEmit: true,
    strict: true,
    skipLibCheck: true,
  },
  include: ['src', 'test', '*.ts', '*.mts'],
};

const json = (value: unknown): string => `${JSON.stringify(value, null, 2)}\n`;

/** Only the spec and its model, for the examples in other languages. */
export const specFiles: Readonly<Record<string, string>> = {
  'specs/Lock.tla': spec,
  'specs/Lock.cfg': cfg,
  'specs/models.json': json({ models: models.models }),
};

/** The example's files, by path relative to the project directory. */
export const exampleFiles: Readonly<Record<string, string>> = {
  'specs/Lock.tla': spec,
  'specs/Lock.cfg': cfg,
  'specs/models.json': json(models),
  'specs/mutants.json': json(mutants),
  'src/lock.ts': code,
  'test/lockBinding.ts': binding,
  'test/lock.test.ts': test,
  'bisim.config.ts': config,
};

export interface ToolConfigFile {
  readonly path: string;
  readonly text: string;
  /** If any of these files exists, it is kept and this file is not written. */
  readonly equivalents: readonly string[];
  /** The advice to print in that case. */
  readonly note: string;
}

const configFileNames = (name: string): string[] =>
  ['ts', 'mts', 'cts', 'js', 'mjs', 'cjs'].map((extension) => `${name}.config.${extension}`);

/** Tool configuration files, which most existing projects already have. */
export const toolConfigFiles: readonly ToolConfigFile[] = [
  {
    path: 'vitest.config.mts',
    text: vitestConfig,
    equivalents: [...configFileNames('vitest'), ...configFileNames('vite')],
    note: 'add bisimPlugin() of bisim/vitest to its plugins, so that watch mode sees changed specs',
  },
  {
    path: 'tsconfig.json',
    text: json(tsconfig),
    equivalents: ['tsconfig.json'],
    note: 'the example uses .ts imports; tsc needs allowImportingTsExtensions with noEmit for that',
  },
  {
    path: '.gitignore',
    text: ['node_modules/', '.bisim-cache/', 'reports/', ''].join('\n'),
    equivalents: ['.gitignore'],
    note: 'add .bisim-cache/ and reports/ to it',
  },
];
