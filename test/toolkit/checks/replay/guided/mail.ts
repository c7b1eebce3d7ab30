/**
 * A mail spec with infinitely many states, and its implementation, in which each seeded bug can be
 * switched on. It is bound to the spec both as pure functions and as a running (stateful) server.
 */
import type { Binding } from '../../../../../conformance/project/binding/binding.ts';
import type { RunningBinding } from '../../../../../conformance/project/binding/runningBinding.ts';

const cfg = (properties = 'INVARIANT Ordered\nPROPERTIES Grows Drains'): string =>
  `SPECIFICATION Spec\nCONSTANT Users = {"a", "b", "c"}\n${properties}\n`;

export const mailFiles = {
  'specs/Mail.tla': `---- MODULE Mail ----
EXTENDS Naturals, FiniteSets
CONSTANT Users
ASSUME Users # {"nobody"}
VARIABLES sent, msgs, last, coin
vars == <<sent, msgs, last, coin>>
Init == sent = 0 /\\ msgs = {} /\\ last = [u \\in Users |-> 0] /\\ coin \\in BOOLEAN
Send(u) ==
  /\\ Cardinality(msgs) < 3
  /\\ sent' = sent + 1
  /\\ msgs' = msgs \\cup {[id |-> sent + 1, to |-> u]}
  /\\ coin' \\in BOOLEAN
  /\\ UNCHANGED last
Receive(u) == \\E m \\in msgs :
  /\\ m.to = u
  /\\ m.id > last[u]
  /\\ last' = [last EXCEPT ![u] = m.id]
  /\\ UNCHANGED <<sent, msgs, coin>>
Drop(m) == msgs' = msgs \\ {m} /\\ UNCHANGED <<sent, last, coin>>
Next == (\\E u \\in Users : Send(u) \\/ Receive(u)) \\/ (\\E m \\in msgs : Drop(m))
Spec == Init /\\ [][Next]_vars
Ordered == \\A u \\in Users : last[u] <= sent
Grows == [][sent' >= sent]_vars
Drains == []<>(msgs = {})
Few == sent < 4
Stays == [][last'["b"] = last["b"]]_vars
Small == sent < 3
Undefined == sent = 2 => last["z"] = 0
Climb == sent' = sent + 1 /\\ UNCHANGED <<msgs, last, coin>>
Fall(u) == sent' = 0 /\\ UNCHANGED <<msgs, last, coin>>
Ladder == Init /\\ [][Climb \\/ \\E u \\in Users : Fall(u)]_vars
====
`,
  'specs/Mail.cfg': cfg(),
  'specs/Few.cfg': cfg('INVARIANTS Ordered Few'),
  'specs/Stays.cfg': cfg('PROPERTY Stays'),
  'specs/Constrained.cfg': cfg('CONSTRAINT Small'),
  'specs/Bounded.cfg': cfg('ACTION_CONSTRAINT Small'),
  'specs/Undefined.cfg': cfg('INVARIANT Undefined'),
  'specs/Ladder.cfg': cfg('').replace('Spec', 'Ladder'),
  'specs/Nobody.cfg': cfg().replace('"a", "b", "c"', '"nobody"'),
};

interface Message {
  readonly id: number;
  readonly to: string;
}

export interface Mail {
  readonly sent: number;
  readonly msgs: readonly Message[];
  readonly last: Readonly<Record<string, number>>;
}

/**
 * A bug in Send, which is triggered only after six messages have been sent: it exceeds the limit of
 * three messages in flight, refuses to send, assigns a wrong ID, or throws.
 */
export type Bug = 'overflows' | 'stalls' | 'miscounts' | 'throws';

type Args = Readonly<Record<string, unknown>>;
type Action = (state: Mail, args: Args, choice: unknown) => Mail | undefined;

function actionsWith(bug: Bug | undefined): Record<'Send' | 'Receive' | 'Drop', Action> {
  const isTriggered = (candidate: Bug, { sent }: Mail): boolean => bug === candidate && sent >= 6;
  return {
    Send: (s, { u }) => {
      if (isTriggered('throws', s)) throw new Error('out of IDs');
      if (isTriggered('stalls', s) || (s.msgs.length >= 3 && !isTriggered('overflows', s)))
        return undefined;
      const id = s.sent + (isTriggered('miscounts', s) ? 2 : 1);
      return { ...s, sent: s.sent + 1, msgs: [...s.msgs, { id, to: u as string }] };
    },
    Receive: (s, { u }, choice) => {
      const { id, to } = choice as Message;
      return to === u && id > s.last[to]! ? { ...s, last: { ...s.last, [to]: id } } : undefined;
    },
    Drop: (s, _args, choice) => ({ ...s, msgs: s.msgs.filter((each) => each !== choice) }),
  };
}

const common = { name: 'mail', spec: 'specs/Mail.tla', model: 'specs/Mail.cfg', hidden: ['coin'] };
const initialState: Mail = { sent: 0, msgs: [], last: { a: 0, b: 0, c: 0 } };
const view = ({ sent, msgs, last }: Mail) => ({ sent, msgs: new Set(msgs), last });

export const pureMail = (bug?: Bug): Binding<Mail> => ({
  ...common,
  init: () => initialState,
  view,
  choices: { Receive: ({ msgs }) => msgs, Drop: ({ msgs }) => msgs },
  actions: actionsWith(bug),
});

export interface Server {
  state: Mail;
}

export function runningMail(bug?: Bug): RunningBinding<Server> {
  const toAsyncAction = (action: Action) => async (server: Server, args: Args, choice: unknown) => {
    const next = await Promise.resolve(action(server.state, args, choice));
    if (next !== undefined) server.state = next;
    return next !== undefined;
  };
  const { Send, Receive, Drop } = actionsWith(bug);
  return {
    ...common,
    start: () => ({ state: initialState }),
    observe: ({ state }) => view(state),
    choices: { Receive: ({ state }) => state.msgs, Drop: ({ state }) => state.msgs },
    actions: {
      Send: toAsyncAction(Send),
      Receive: toAsyncAction(Receive),
      Drop: toAsyncAction(Drop),
    },
  };
}
