// Generates random protocols in the styles that the memo treats specially: program counters, sets
// and bags of messages, channels, nested records, derived state and refinement. All protocols of a module
// share its variables, and `fuel` bounds the depth of their searches.
import { anyGenerator, type ExpressionGenerator, type Grammar } from './anyModule.ts';

export const protocolConstants = 'CONSTANTS Procs = {p1, p2} None = None';

const prelude = String.raw`
EXTENDS Integers, Sequences, FiniteSets, TLC, Bags
CONSTANTS Procs, None
---- MODULE Tally ----
VARIABLE count
Level == \E p \in Procs : \A q \in Procs : count[p] > count[q] \/ p = q
Grows == \E p \in Procs : count' = [count EXCEPT ![p] = @ + 1]
====
VARIABLES pc, msgs, bag, chan, node, x, fuel, which
vars == <<pc, msgs, bag, chan, node, x, fuel, which>>
Leader == CHOOSE p \in Procs : TRUE
Other(p) == CHOOSE q \in Procs : q # p
Msg(kind, p, n) == [type |-> kind, from |-> p, val |-> n % 3]
Messages == [type : {"a", "b"}, from : Procs, val : 0..1]
Send(m) == msgs' = msgs \cup {m}
With(m, b) == IF m \in DOMAIN b THEN [b EXCEPT ![m] = @ + 1] ELSE b @@ (m :> 1)
Without(m, b) == IF m \notin DOMAIN b THEN b
                 ELSE IF b[m] <= 1 THEN [k \in DOMAIN b \ {m} |-> b[k]] ELSE [b EXCEPT ![m] = b[m] - 1]
LastOr(s, default) == IF s = <<>> THEN default ELSE s[Len(s)]
Assign(target, e) == target' = e
Apply(F(_), e) == F(e)
Senders == {m.from : m \in {m \in msgs : m.type = "a"}}
Votes(p) == {m.val : m \in {m \in msgs : m.from = p}}
Quorums == {S \in {Procs, {Leader}} : \A p \in S : pc[p] > 0}
Subsets == SUBSET {p \in Procs : pc[p] > 0}
Pending(b, p) == \E m \in DOMAIN b : m.from = p /\ b[m] > 0
Total(f, S) == LET Twice(p) == 2 * f[p] IN Cardinality({p \in S : Twice(p) > 0 \/ Pending(bag, p)})
Mapped == INSTANCE Tally WITH count <- [p \in Procs |-> pc[p] + x]
Doubled[p \in Procs] == 2 * pc[p]
RECURSIVE Sum(_)
Sum(S) == IF S = {} THEN x ELSE LET p == CHOOSE p \in S : TRUE IN pc[p] + Sum(S \ {p})
Start == /\ pc \in [Procs -> 0..1] /\ x \in 0..1 /\ fuel = 3
         /\ msgs \in {{}, {Msg("a", Leader, 0), Msg("b", Leader, 1), Msg("a", Other(Leader), 1)}}
         /\ bag = SetToBag(msgs)
         /\ chan = [p \in Procs |-> IF p = Leader THEN <<1>> ELSE <<>>]
         /\ node = [p \in Procs |-> [n |-> 0, seen |-> {}]]
Tick == fuel > 0 /\ fuel' = fuel - 1 /\ UNCHANGED which
`;

const leaves: Grammar['leaves'] = {
  int: ['0', '1', '2', 'x', 'pc[«proc»]', 'node[«proc»].n', 'Len(chan[«proc»])', '«msg».val'],
  bool: ['«int» <= «int»', '«int» # «int»', '«msg».type = "a"', '«msg» \\notin msgs'],
  proc: ['Leader', 'Other(Leader)'],
  msg: ['Msg("a", «proc», «int»)', 'Msg("b", «proc», 1)'],
  'set int': ['0..1', 'node[«proc»].seen', 'Votes(«proc»)', 'DOMAIN chan[«proc»]'],
  'set proc': ['Procs', 'Procs', 'Senders', 'DOMAIN pc'],
  'set msg': ['msgs', 'msgs', 'DOMAIN bag', 'BagToSet(bag)'],
  'step pc': [
    'UNCHANGED pc',
    "pc' = [pc EXCEPT ![«proc»] = «int» % 3]",
    "pc' = [pc EXCEPT ![«proc»] = @ + 1]",
  ],
  'step msgs': [
    'UNCHANGED msgs',
    'Send(«msg»)',
    "msgs' = msgs \\ {«msg»}",
    "msgs' = (msgs \\ {«msg»}) \\cup {«msg», «msg»}",
  ],
  'step bag': [
    'UNCHANGED bag',
    "bag' = With(«msg», bag)",
    "bag' = Without(«msg», With(«msg», bag))",
    "bag' = («msg» :> 2) @@ bag",
    "bag' = (SetToBag({«msg»}) (+) bag) (-) SetToBag({«msg», «msg»})",
    "bag' = IF «bool» THEN EmptyBag ELSE SetToBag(msgs)",
  ],
  'step chan': [
    'UNCHANGED chan',
    "chan' = [chan EXCEPT ![«proc»] = Append(@, «int» % 2)]",
    "chan' = [chan EXCEPT ![«proc»] = IF @ = <<>> THEN @ ELSE Tail(@), ![«proc»] = @ \\o <<0>>]",
    "\\E $ \\in Procs : chan[$] # <<>> /\\ Head(chan[$]) <= «int» /\\ chan' = [chan EXCEPT ![$] = Tail(@)]",
    "chan' = [chan EXCEPT ![«proc»][«int»] = 0]",
  ],
  'step node': [
    'UNCHANGED node',
    "node' = [node EXCEPT ![«proc»].n = pc'[«proc»] % 2, ![«proc»].seen = @ \\cup {«int» % 2}]",
    "node' = [node EXCEPT ![«proc»] = node[«proc»]]",
    "\\E $ \\in Procs : node' = [node EXCEPT ![$].seen = {1}, ![«proc»].seen = {«int» % 2} \\cup node[$].seen]",
    "node' = IF «bool» THEN [node EXCEPT ![«proc»].seen = 0..(«int» % 2)] ELSE node",
  ],
  'step x': [
    'UNCHANGED x',
    "x' \\in 0..(«int» % 2)",
    'Assign(x, «int» % 2)',
    "x' = pc[«proc»]",
    "x' = x + 1 /\\ «change»",
    "x' = «int» % 2 /\\ Cardinality({$ \\in msgs : $.val = x'}) <= «int»",
  ],
  change: [
    'UNCHANGED pc',
    'UNCHANGED <<x, msgs>>',
    'Mapped!Grows',
    "pc'[«proc»] >= «int»",
    "Votes(Leader)' = Votes(«proc»)",
    "pc' # [pc EXCEPT ![«proc»] = @ + 1]",
    "msgs' = msgs \\cup {«msg»}",
    "bag' = With(«msg», bag)",
    '\\A $ \\in msgs\' : $.type = "a" => $ \\in msgs',
  ],
  action: ['«step pc» /\\ «step msgs» /\\ «step bag» /\\ «step chan» /\\ «step node» /\\ «step x»'],
};

const forms: Grammar['forms'] = {
  any: ['IF «test» THEN «T» ELSE «T»', 'LET $ == «U» IN «T/U»'],
  int: [
    'Cardinality(«set U»)',
    'Sum(«set proc»)',
    'CopiesIn(«msg», bag) + BagCardinality(bag)',
    'LastOr(chan[«proc»], «int»)',
    'Doubled[«proc»]',
    'Total(pc, «set proc»)',
    'Cardinality(Quorums)',
    'LET F$($) == «int/int» IN F$(«int») + Apply(F$, 1)',
    '[$ \\in Procs |-> «int/proc»][«proc»]',
  ],
  bool: [
    '«bool» \\/ «bool»',
    '«bool» /\\ «bool»',
    '«bool» => «bool»',
    '\\E $ \\in «set U» : «bool/U»',
    '\\A $ \\in «set U» : «bool/U»',
    '\\E $ \\in msgs : $.from = «proc» /\\ «bool/msg»',
    '\\A $ \\in msgs : $.val = «int» \\/ «bool/msg»',
    '\\A $ \\in Procs : \\E w$ \\in msgs : w$.from = $',
    '«U» \\in «set U»',
    '«set proc» \\in Subsets',
    'msgs \\subseteq Messages',
    'Pending(With(«msg», bag), «proc») \\/ Mapped!Level',
    'DOMAIN bag \\subseteq Messages',
    'BagIn(«msg», bag) \\/ msgs = {} \\/ bag = <<>>',
    'node \\in [Procs -> [n : 0..1, seen : SUBSET {0}]]',
    'chan \\in [Procs -> Seq({1}) \\cup {<<0>>}]',
    "ENABLED (x' = «int» /\\ x' > «int»)",
  ],
  proc: ['Other(«proc»)', 'CHOOSE $ \\in Procs : \\A w$ \\in Procs : pc[$] >= pc[w$]'],
  set: ['{$ \\in «T» : «bool/E»}', '«T» \\cup {«E»}'],
  'set msg': ['msgs', '{$ \\in msgs : $.type = "b" /\\ «bool/msg»}'],
  change: ['«change» \\/ «change»', '\\E $ \\in Procs : «change/proc»'],
  action: [
    '«guard» /\\ «action»',
    '«action» \\/ «action»',
    '\\E $ \\in «set U» : «action/U»',
    '\\E $ \\in msgs : $.type = "a" /\\ «action/msg»',
    '\\E $ \\in DOMAIN bag : bag[$] = 1 /\\ «action/msg»',
    '(\\E $ \\in msgs : $.from = «proc» /\\ «bool/msg») /\\ «action»',
    '«action» /\\ «change»',
  ],
};

/** Expressions that fail in some states only. */
const partialLeaves: Grammar['leaves'] = {
  ...leaves,
  int: [...leaves['int']!, ...leaves['int']!, '1 \\div (3 - pc[«proc»])'],
  'step chan': [
    ...leaves['step chan']!,
    "chan' = [chan EXCEPT ![Leader] = Tail(@)] /\\ Len(chan[Leader]) > 0",
  ],
  change: [
    ...leaves['change']!,
    'IF fuel = 1 THEN \\A $ \\in msgs : $.val = 0 \\/ 2 \\div (2 - $.val) > 0 ELSE TRUE',
  ],
};

function protocolOf(generator: ExpressionGenerator): string {
  const fill = (form: string, depth: number, ...names: (readonly [string, string])[]) =>
    generator.fillTemplate(form, { forms: names, depth });
  return [
    // TLC generates a step once for each way in which this guard holds.
    fill('Ways§ == \\A p \\in Procs : (\\E m \\in msgs : m.from = p) \\/ x < 2 \\/ «bool»', 0),
    fill(
      'Handle§(own, all) == \\E m \\in all : m.val >= own.n /\\ «action»',
      1,
      ['msg', 'm'],
      ['int', 'own.n'],
      ['set msg', 'all'],
    ),
    fill('Act§(self) == «action» \\/ (Ways§ /\\ «action») \\/ Handle§(node[self], msgs)', 2, [
      'proc',
      'self',
    ]),
    fill(
      'Next§ == which = § /\\ fuel > 0 /\\ ((\\E p \\in Procs : Act§(p)) \\/ «action») /\\ Tick',
      1,
    ),
    fill('Within§ == which = § => fuel = 3 \\/ («bool» \\/ «bool») = TRUE', 3),
    fill('Allowed§ == which = § => («change» \\/ «change» \\/ «test») = TRUE', 2),
    fill('Inv§ == fuel > 0 \\/ «bool» \\/ «bool» \\/ «bool»', 2),
    fill('Prop§ == [][fuel > 1 \\/ «change» \\/ «change» \\/ «bool»]_<<pc, msgs>>', 1),
    fill('View§ == <<fuel, «int», «set msg», Senders>>', 1),
    'Init§ == Start /\\ which = §',
  ].join('\n');
}

const types = ['int', 'proc', 'msg'];
/** A `test` is a condition, and a `guard` is a conjunct of an action. */
const withGuards = (base: Grammar['leaves']): Grammar => ({
  types,
  leaves: { ...base, test: ['«bool»'], guard: ['«bool»'] },
  forms: { ...forms, test: ['«bool»'], guard: forms['bool']! },
});

export const anyTotalProtocol = anyGenerator(withGuards(leaves)).map(protocolOf);
export const anyPartialProtocol = anyGenerator(withGuards(partialLeaves)).map(protocolOf);

/** Numbers the protocols from 0. `Init`, `Next`, `Within` and `Allowed` combine them all. */
export function moduleOfProtocols(protocols: readonly string[]): string {
  const all = (name: string, operator: string) =>
    protocols.map((_, i) => `${name}${i}`).join(` ${operator} `);
  return [
    prelude,
    ...protocols.map((text, i) => text.replaceAll('§', `${i}`)),
    `Init == ${all('Init', '\\/')}`,
    `Next == ${all('Next', '\\/')}`,
    `Within == ${all('Within', '/\\')}`,
    `Allowed == ${all('Allowed', '/\\')}`,
  ].join('\n');
}
