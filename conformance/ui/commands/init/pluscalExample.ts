/**
 * The example project of `bisim init --pluscal`: a lock with a FIFO queue of waiting clients
 * (`line`) as a PlusCal algorithm with its translation, and a binding to its labels. These files
 * replace those of the same name in the default example. The project must pass all checks as
 * generated.
 */
import { exampleFiles } from './exampleFiles.ts';

const spec = String.raw`-------------------------------- MODULE Lock --------------------------------
(***************************************************************************)
(* A lock with a FIFO queue of waiting clients, in PlusCal.  Replace it    *)
(* by your own algorithm: each label is one step, and one function of the  *)
(* code.  To translate it: bisim check specs/Lock.tla --write-translation  *)
(***************************************************************************)
EXTENDS Naturals, Sequences

CONSTANTS
  Clients, \* the clients that request the lock
  Nobody   \* the holder of a free lock

ASSUME Nobody \notin Clients

(* --algorithm Lock
variables
  holder = Nobody; \* who has the lock
  line = <<>>;     \* who waits for it, the next one first

fair process client \in Clients
begin
  Ask:
    line := Append(line, self);
  Enter:
    await holder = Nobody /\ Head(line) = self;
    holder := self;
    line := Tail(line);
  Leave:
    holder := Nobody;
    goto Ask;
end process;
end algorithm; *)
\* BEGIN TRANSLATION (chksum(pcal) = "c195a679" /\ chksum(tla) = "597b45a8")
VARIABLES holder, line, pc

vars == << holder, line, pc >>

ProcSet == (Clients)

Init == (* Global variables *)
        /\ holder = Nobody
        /\ line = <<>>
        /\ pc = [self \in ProcSet |-> "Ask"]

Ask(self) == /\ pc[self] = "Ask"
             /\ line' = Append(line, self)
             /\ pc' = [pc EXCEPT ![self] = "Enter"]
             /\ UNCHANGED holder

Enter(self) == /\ pc[self] = "Enter"
               /\ holder = Nobody /\ Head(line) = self
               /\ holder' = self
               /\ line' = Tail(line)
               /\ pc' = [pc EXCEPT ![self] = "Leave"]

Leave(self) == /\ pc[self] = "Leave"
               /\ holder' = Nobody
               /\ pc' = [pc EXCEPT ![self] = "Ask"]
               /\ line' = line

client(self) == Ask(self) \/ Enter(self) \/ Leave(self)

(* Allow infinite stuttering to prevent deadlock on termination. *)
Terminating == /\ \A self \in ProcSet: pc[self] = "Done"
               /\ UNCHANGED vars

Next == (\E self \in Clients: client(self))
           \/ Terminating

Spec == /\ Init /\ [][Next]_vars
        /\ \A self \in Clients : WF_vars(client(self))

Termination == <>(\A self \in ProcSet: pc[self] = "Done")

\* END TRANSLATION

Waiting == {line[i] : i \in 1..Len(line)}

TypeOK ==
  /\ holder \in Clients \cup {Nobody}
  /\ line \in Seq(Clients)
  /\ pc \in [Clients -> {"Ask", "Enter", "Leave"}]

(* The holder is not waiting, and no client is in the line twice. *)
LineInv ==
  /\ holder \notin Waiting
  /\ \A i, j \in 1..Len(line) : line[i] = line[j] => i = j

(* Every waiting client eventually gets the lock. *)
ServedProp == \A c \in Clients : c \in Waiting ~> holder = c
=============================================================================
`;

/** Seeded bugs. The model `killedBy` must detect each, and `control` must pass without it. */
const mutants = [
  {
    id: 'spec-stay-in-line',
    title: 'the client that gets the lock stays in the line',
    file: 'specs/Lock.tla',
    find: "/\\ line' = Tail(line)\n",
    replace: "/\\ line' = line\n",
    killedBy: 'Lock',
    property: 'LineInv',
    control: 'Lock',
  },
  {
    id: 'code-stay-in-line',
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

export function enter(lock: Lock, client: string): Lock | undefined {
  const [first, ...rest] = lock.line;
  if (lock.holder !== undefined || first !== client) return undefined;
  return { holder: client, line: rest };
}

export function leave(lock: Lock, client: string): Lock | undefined {
  return lock.holder === client ? { ...lock, holder: undefined } : undefined;
}
`;

const binding = `/** Maps the code's functions to the labels of specs/Lock.tla, and its state to the variables. */
import { defineBinding } from 'bisim';
import { ask, enter, free, leave, type Lock } from '../src/lock.ts';

type Client = { self: string };

export const lock = defineBinding<Lock>({
  name: 'lock',
  spec: 'specs/Lock.tla',
  model: 'specs/Lock.cfg',
  hidden: ['pc'], // the code has no program counter: its state determines which steps are enabled
  init: () => free,
  view: ({ holder, line }) => ({ holder: holder ?? 'nobody', line }),
  actions: {
    Ask: (state, { self }: Client) => ask(state, self),
    Enter: (state, { self }: Client) => enter(state, self),
    Leave: (state, { self }: Client) => leave(state, self),
  },
});
`;

export const pluscalFiles: Readonly<Record<string, string>> = {
  ...exampleFiles,
  'specs/Lock.tla': spec,
  'specs/mutants.json': `${JSON.stringify(mutants, null, 2)}\n`,
  'src/lock.ts': code,
  'test/lockBinding.ts': binding,
};
