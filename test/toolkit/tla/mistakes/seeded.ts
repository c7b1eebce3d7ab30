/** A small correct model, and mistakes to seed into it. Each replaces the first match of a text. */

export const spec = String.raw`---- MODULE Shop ----
EXTENDS Naturals, Sequences, FiniteSets
CONSTANTS Clients, Max
VARIABLES queue, status, served, total
vars == <<queue, status, served, total>>
ASSUME Max > 0

Order(c) == [client |-> c, amount |-> 1]

Init == /\ queue = <<>>
        /\ status = [c \in Clients |-> "idle"]
        /\ served = {}
        /\ total = 0

Join(c) == /\ status[c] = "idle"
           /\ Len(queue) < Max
           /\ queue' = Append(queue, Order(c))
           /\ status' = [status EXCEPT ![c] = "waiting"]
           /\ UNCHANGED <<served, total>>

Serve == /\ queue # <<>>
         /\ LET order == Head(queue)
            IN /\ status' = [status EXCEPT ![order.client] = "idle"]
               /\ served' = served \union {order.client}
               /\ total' = IF total < 3 THEN total + order.amount ELSE 0
         /\ queue' = Tail(queue)

Next == \/ \E c \in Clients : Join(c)
        \/ Serve

Spec == Init /\ [][Next]_vars /\ WF_vars(Serve)

TypeOK == /\ status \in [Clients -> {"idle", "waiting"}]
          /\ served \subseteq Clients
          /\ total \in 0..3
Bounded == Cardinality(served) <= 2 /\ Len(queue) <= Max
Progress == []<>(queue = <<>> \/ served # {})
====
`;

export const cfg = `SPECIFICATION Spec
CONSTANTS
  Clients = {a, b}
  Max = 2
INVARIANTS TypeOK Bounded
`;

export type Edit = readonly [from: string, to: string];
type Advised<Place> = readonly [...Edit, place: Place, fix: string];

/** Mistakes for which the fix is the original line. */
export const undoneMistakes: readonly Edit[] = [
  ['Serve ==', 'Serve ='],
  ['{"idle", "waiting"}', "{'idle', 'waiting'}"],
  ['Join(c) ==', 'Join(c) ='],
  ['vars ==', 'vars ='],
  ['Next ==', 'Next :='],
  ['order == Head', 'order = Head'],
  ['status[c] = "idle"', 'status[c] == "idle"'],
  ['total = 0', 'total == 0'],
  ["queue' = Tail", "queue' == Tail"],
  ['<= 2 /\\ Len', '<= 2 && Len'],
  ['<<>> \\/ served', '<<>> || served'],
  ['<= 2 /\\ Len', '<= 2 and Len'],
  ['queue # <<>>', 'queue != <<>>'],
  ['queue # <<>>', 'queue <> <<>>'],
  [
    'IF total < 3 THEN total + order.amount ELSE 0',
    'if total < 3 then total + order.amount else 0',
  ],
  ['Sequences,', 'Sequence,'],
  ['Naturals, Sequences', 'Naturals Sequences'],
  ['EXTENDS', 'EXTEND'],
  ['VARIABLES', 'variables'],
  ['served, total\nvars', 'served total\nvars'],
  ['served, total\nvars', 'served, total,\nvars'],
  ['Tail(queue)', 'Tail(qeue)'],
  ['Tail(queue)', 'tail(queue)'],
  ['MODULE Shop', 'MODULE Store'],
  ['---- MODULE Shop ----', '---- MODULE Shop'],
  ['====', '==='],
  ['<<served, total>>', '<<served, total>'],
  ['{order.client}', '{order.client)'],
  ['status[c] =', 'status(c) ='],
  ['Len(queue) < Max', 'Len[queue] < Max'],
  [': Join(c)', ': Join[c]'],
  ['\\/ Serve', '\\/ Serve()'],
  ['Clients |-> "idle"', 'Clients -> "idle"'],
  ['client |-> c, amount |-> 1', 'client -> c, amount -> 1'],
  ['client |-> c, amount |-> 1', 'client = c, amount = 1'],
  ['EXCEPT ![c] =', 'EXCEPT [c] ='],
  ['EXCEPT ![c] =', 'EXCEPT ![c] |->'],
  ['EXCEPT ![c] =', 'EXCEPT ![c] :='],
  ["queue' = Tail", "queue' := Tail"],
  ['= "waiting"]', "= 'waiting']"],
  ['= "waiting"]', '= “waiting”]'],
  ['= "waiting"]', '= waiting]'],
  ['{"idle", "waiting"}', '{"idle" "waiting"}'],
  ['<<served, total>>', '<<served total>>'],
  ['<<served, total>>', 'served, total'],
  ['\\in Clients : Join', 'in Clients : Join'],
  ['\\union', '\\unoin'],
  ['\\subseteq', '\\subset'],
  ['[][Next]_vars', '[][Next]'],
  ['[][Next]_vars', '[]Next'],
  ['WF_vars(Serve)', 'WF(Serve)'],
  ["queue' = Tail(queue)", "queue'' = Tail(queue)"],
  ['UNCHANGED <<served,', "UNCHANGED <<served',"],
  ['UNCHANGED <<served', 'unchanged <<served'],
  ['queue = <<>>\n', 'queue = []\n'],
  ['Serve ==', 'Serve() =='],
  ['/\\ Len(queue) < Max', '&& Len(queue) < Max'],
  ['/\\ Len(queue) < Max', '/ \\ Len(queue) < Max'],
  ['\\union {order', 'U {order'],
  ['\\subseteq Clients', 'SUBSET Clients'],
  ['0..3', '[0..3]'],
  ['[client |-> c, amount |-> 1]', '[client |-> c amount |-> 1]'],
  ['[client |-> c, amount |-> 1]', '[client |-> c, amount : 1]'],
  ['[c \\in Clients |-> "idle"]', '[c \\in Clients : "idle"]'],
  ['[c \\in Clients |-> "idle"]', '[c in Clients |-> "idle"]'],
  ['[status EXCEPT ![c] = "waiting"]', '[status except ![c] = "waiting"]'],
  ['[status EXCEPT ![c] = "waiting"]', '[status EXCEPT ![c]\' = "waiting"]'],
  ['[status EXCEPT ![c] = "waiting"]', '[status ![c] = "waiting"]'],
  ['UNCHANGED <<served, total>>', 'UNCHANGED (served, total)'],
  ['UNCHANGED <<served, total>>', 'UNCHANGE <<served, total>>'],
  ['UNCHANGED <<served, total>>', 'UNCHANGED <served, total>'],
  ['[][Next]_vars', '[Next]_vars'],
  ['VARIABLES queue,', 'VARS queue,'],
  ['VARIABLES queue,', 'VARIABLES: queue,'],
  ['EXTENDS Naturals,', 'IMPORT Naturals,'],
  ['EXTENDS Naturals,', 'EXTENDS naturals,'],
  ['\\/ Serve', '\\/ Serv'],
  ['/\\ total = 0', "/\\ total' = 0"],
  ['[][Next]_vars', 'Next'],
  ['queue # <<>>', 'queue !== <<>>'],
  ['queue # <<>>', 'queue is not <<>>'],
  ['order.amount', 'order->amount'],
  ['order.amount', 'order[amount]'],
  ['c, amount |-> 1', 'c; amount |-> 1'],
  ["queue' = Tail", "'queue = Tail"],
  ['Order(c) ==', 'def Order(c) =='],
];

export const parseMistakes: readonly Advised<number>[] = [
  ['= "waiting"]', '= "a∧b"]', 18, 'string in ASCII'],
  ['queue # <<>>', '!(queue = <<>>)', 21, '~(queue = <<>>)'],
  [' ELSE 0', '', 25, 'Add ELSE'],
  ['3 THEN total', '3 total', 25, 'IF condition THEN'],
  ['Naturals, Sequences', 'Naturals', 16, 'EXTENDS Naturals, FiniteSets, Sequences'],
  ['total = 0', 'total = -1', 13, 'FiniteSets, Integers'],
  ['CONSTANTS Clients, Max', 'CONSTANTS Clients, Max = 2', 3, 'CONSTANT Max = …'],
  ['ASSUME Max > 0', 'ASSUME Max > 0\nEarly == Init', 7, 'Move that definition above line 7'],
  ['[client |-> c, amount |-> 1]', 'IF c = 0 THEN 0 ELSE Order(c - 1)', 8, 'RECURSIVE Order(_)'],
  ['---- MODULE Shop ----\n', '', 1, '---- MODULE Shop ----'],
  ['====', '', 37, 'Add a line ===='],
  ['Order(c))', 'Order(c)', 17, 'missing )'],
  ['Tail(queue)', 'Tail(queue))', 26, 'Remove it'],
  [': Join(c)', ': Join', 28, 'Call it as Join(c)'],
  ['Append(queue, Order(c))', 'Append(queue)', 17, 'Append(sequence, element)'],
  ['[client |-> c, amount |-> 1]', '{client |-> c, amount |-> 1}', 8, 'by [ and ]'],
  [
    '[status EXCEPT ![c] = "waiting"]',
    'status EXCEPT ![c] = "waiting"',
    18,
    '[status EXCEPT ![key]',
  ],
  ['= "waiting"]', '= "waiting]', 18, 'Add the "'],
  ['Init ==', '// the start\nInit ==', 10, '\\* the start'],
  ['Init ==', '(* the start\nInit ==', 10, '*)'],
  [
    '/\\ served \\subseteq Clients',
    '/\\ \\/ served = {}\n          \\/ served \\subseteq Clients',
    35,
    'move it to column 14',
  ],
  ['<= 2 /\\ Len(queue) <= Max', '<= 2 /\\ Len(queue) <= Max \\/ total = 0', 36, 'Add parentheses'],
  ['total \\in 0..3', '0 <= total <= 3', 35, 'a < b /\\ b < c'],
  ['Bounded ==', 'TypeOK ==', 36, 'rename one of the two'],
  ['\\E c \\in Clients : Join(c)', '\\E total \\in Clients : Join(total)', 28, 'Rename this total'],
  ['\\in Clients : Join', '\\in Clients Join', 28, 'with the colon'],
  ['\\E c \\in Clients : Join(c)', 'Join(c)', 28, '\\E c \\in S'],
  ['IN /\\', '   /\\', 22, 'Add IN'],
  ['total = 0', 'total = 0;', 13, 'Remove it'],
  ['/\\ total = 0', '   total = 0', 13, 'Start the line with /\\'],
  ['/\\ total = 0', '/\\ total = true', 13, 'total = TRUE'],
  ['served, total\nvars', 'served\nvars', 5, 'add total to VARIABLES'],
  ['Progress ==', 'INVARIANT TypeOK\nProgress ==', 37, '.cfg file'],
  [
    'IF total < 3 THEN total + order.amount ELSE 0',
    'CASE total < 3 -> 1 total >= 3 -> 0',
    25,
    '1 [] total >= 3',
  ],
  [
    "total' = IF total < 3 THEN total + order.amount ELSE 0",
    'total += 1',
    25,
    "total' = total + 1",
  ],
  ['queue = <<>>\n', 'queue = [1, 2]\n', 10, '<<1, 2>>'],
  ['Serve == /\\ queue # <<>>\n', 'Serve == /\\ queue #\n<<>>\n', 22, 'Indent it'],
  [
    '/\\ Len(queue) < Max',
    '/\\ \\E d \\in Clients : d # c\n           /\\ d \\in served',
    17,
    'Indent this line under the quantifier',
  ],
  [
    'vars == <<queue, status, served, total>>\n',
    '',
    30,
    'vars == <<queue, status, served, total>>',
  ],
  ['Join(c) ==', 'Join(c \\in Clients) ==', 15, 'Join(a, b) =='],
  ['Join(c) ==', 'Join(c : Clients) ==', 15, 'Join(a, b) =='],
  ['[client |-> c, amount |-> 1]', '{"client": c, "amount": 1}', 8, '[client |-> value'],
  ['[c \\in Clients |-> "idle"]', '["idle" for c in Clients]', 11, '[x \\in S |-> e]'],
  ['{order.client}', '{c : c \\in Clients, c = order.client}', 24, 'to filter'],
  ["queue' = Append(queue, Order(c))", 'queue.push(c)', 17, "queue' = Append(queue, element)"],
  ['![c] = "waiting"', '![c] += 1', 18, '![c] = @ + 1'],
  ['![c] = "waiting"', '![c] = "waiting" /\\ ![c] = "idle"', 18, ', ![c] = "idle"'],
  ['[Clients -> {"idle", "waiting"}]', 'Clients -> STRING', 33, '[S -> T]'],
  ['Init ==', '# start\nInit ==', 10, '\\* start'],
];

export const evaluationMistakes: readonly Advised<number>[] = [
  ['total + order.amount', 'total \\div 0', 25, 'Replace 0 with the value that is meant'],
  ['total + order.amount', 'total + {order.amount}', 25, 'write order.amount without the brackets'],
  ['total + order.amount', 'total + "1"', 25, 'Remove the quotes: 1.'],
  ['Len(queue) < Max', 'queue[0].amount < Max', 16, 'queue[1]. An empty one has no element'],
  ['status[c] = "idle"', 'status[c, 1] = "idle"', 15, 'status takes one key.'],
  ['status[c] = "idle"', '[d \\in Clients |-> status][c, c] = "idle"', 15, 'status][c][c].'],
  ['status[c] = "idle"', '[d, e \\in Clients |-> 0][c][c] = 0', 15, '[key1, key2]'],
  ['![c] = "waiting"', '![c] = @ \\union {1}', 18, 'Write {@} for'],
  [
    '\n           /\\ UNCHANGED <<served, total>>',
    '',
    15,
    'after line 18: /\\ UNCHANGED <<served, total>>',
  ],
  ['<<served, total>>', 'served', 15, 'line 19: UNCHANGED <<served, total>>'],
  ["queue' = Tail", 'queue = Tail', 26, "queue' = Tail(queue)"],
  ['\n        /\\ total = 0', '', 10, '/\\ total = …'],
  ['/\\ served = {}', '/\\ served \\subseteq Clients', 12, 'served \\in SUBSET Clients'],
  ['/\\ total \\in 0..3', "/\\ total' \\in 0..3", 35, 'Remove the prime'],
  ['Len(queue) < Max', "Len(queue') < Max", 16, 'Remove the prime'],
  [
    'status\' = [status EXCEPT ![c] = "waiting"]',
    'status\'[c] = "waiting"',
    18,
    'status\' = [status EXCEPT ![c] = "waiting"]',
  ],
  ['Head(queue)', 'queue[0]', 22, 'queue[1]'],
  ['queue # <<>>', 'TRUE', 22, '/\\ queue # <<>>'],
  ['order.amount', 'order.amout', 25, 'order.amount?'],
  ['status[c] = "idle"', 'status["a"] = "idle"', 15, 'the model value a'],
  ['queue # <<>>', 'queue # {}', 21, '<<>>, not {}'],
  ['total \\in 0..3', 'total \\subseteq 0..3', 35, 'total \\in 0..3'],
  ['\\union {order.client}', '\\union order.client', 24, '{order.client}'],
  [
    'served \\union {order.client}',
    'Append(served, order.client)',
    24,
    'served \\union {order.client}',
  ],
  ['Cardinality(served)', 'Len(served)', 36, 'Cardinality(served)'],
  ['Len(queue) < Max', 'Cardinality(queue) < Max', 16, 'Len(queue)'],
  ['Head(queue)', 'CHOOSE o \\in {queue[1]} : o.amount > 1', 22, 'only if \\E o'],
  [
    'IF total < 3 THEN total + order.amount ELSE 0',
    'CASE total = 0 -> 1 [] total = 1 -> 2',
    25,
    'OTHER',
  ],
  ['/\\ total = 0', '/\\ total \\in Nat', 13, 'finite set'],
  ['\\E c \\in Clients :', '\\E c :', 28, 'finite set'],
  [
    'Cardinality(served) <= 2 /\\ Len(queue) <= Max',
    'Cardinality(served)',
    36,
    'Cardinality(served) > 0',
  ],
  ['client |-> c, amount |-> 1', 'client : c, amount : 1', 8, 'write |->'],
  ['status \\in [Clients', 'status = [Clients', 33, 'status \\in [Clients'],
  [
    "total' = IF total < 3 THEN total + order.amount ELSE 0",
    "IF total < 1 THEN total' = total + 1 ELSE TRUE",
    25,
    'Replace TRUE by: UNCHANGED total',
  ],
  [
    "total' = IF total < 3 THEN total + order.amount ELSE 0",
    "total + 1 = total'",
    25,
    "total' = total + 1",
  ],
  [
    "total' = IF total < 3 THEN total + order.amount ELSE 0",
    "total < 1 => total' = 1",
    25,
    'ELSE UNCHANGED total',
  ],
  [
    '/\\ queue\' = Append(queue, Order(c))\n           /\\ status\' = [status EXCEPT ![c] = "waiting"]',
    '/\\ queue\' = Append(queue, Order(c))\n           /\\ status[c] = "waiting"',
    18,
    "status' = [status EXCEPT",
  ],
  [
    "queue' = Append(queue, Order(c))",
    'Append(queue, Order(c))',
    17,
    "queue' = Append(queue, Order(c))",
  ],
  [
    '/\\ UNCHANGED <<served, total>>',
    "/\\ IF c \\notin served THEN total' = 0 ELSE total' = 1 /\\ served' = {}",
    19,
    'in parentheses',
  ],
  [
    '/\\ UNCHANGED <<served, total>>',
    "/\\ UNCHANGED served\n           /\\ total' = 1\n           /\\ total' = 2",
    21,
    'Combine both changes',
  ],
  ['Next == \\/ \\E c', 'Next == \\/ \\A c', 28, 'Write \\E'],
  ['total \\in 0..3', 'total \\in {0..3}', 35, 'Remove the braces'],
  ['/\\ total = 0', '/\\ total = 0..1', 35, 'write there: total \\in 0..1'],
  ['Len(queue) < Max', 'queue.length < Max', 16, 'Len(queue)'],
  ['Len(queue) < Max', 'Max => Len(queue)', 16, '>='],
];

export const cfgMistakes: readonly Advised<string>[] = [
  ['TypeOK Bounded', 'Progress', 'Shop.cfg:5', 'PROPERTY Progress'],
  ['Max = 2', '', 'Shop.tla:3', 'CONSTANT Max = 3'],
  ['Max = 2', 'max = 2', 'Shop.cfg:4', 'Write Max instead of max'],
  ['Max = 2', 'Max = 0', 'Shop.tla:6', 'values that satisfy it'],
  ['Max = 2', 'Max = "2"', 'Shop.tla:6', 'without quotes: Max = 2'],
  ['Max = 2', 'Max == 2', 'Shop.cfg:4', 'single ='],
  ['Max = 2', 'Max = 1 + 1', 'Shop.cfg:4', 'Max <- MaxValue'],
  ['{a, b}', '2', 'Shop.tla:11', 'Clients = {a, b}'],
  ['{a, b}', '{a, b', 'Shop.cfg:3', 'add the }'],
  ['INVARIANTS', 'INVARIENTS', 'Shop.cfg:5', 'Write INVARIANTS'],
  ['TypeOK', 'TypeOk', 'Shop.cfg:5', 'TypeOK?'],
  ['SPECIFICATION Spec', 'INIT Init', 'Shop.cfg:1', 'NEXT Next'],
  ['SPECIFICATION Spec', 'SPECIFICATION Next', 'Shop.cfg:1', 'SPECIFICATION Spec'],
  ['SPECIFICATION Spec', 'INIT Spec NEXT Next', 'Shop.cfg:1', 'SPECIFICATION Spec'],
  ['Bounded', 'total < 5', 'Shop.cfg:5', 'Define Name =='],
  ['Bounded', 'Bounded\n// done', 'Shop.cfg:6', '\\*'],
  ['CONSTANTS\n', '', 'Shop.cfg:2', 'write CONSTANT before Clients'],
  ['{a, b}', '{a b}', 'Shop.cfg:3', 'commas'],
  ['{a, b}', '"a", "b"', 'Shop.cfg:3', 'Clients = {"a", "b"}'],
  ['Clients = {a, b}', 'Clients <- {a, b}', 'Shop.cfg:3', 'write Clients = …'],
  ['Clients = {a, b}', 'Clients =', 'Shop.cfg:3', 'Give it a value'],
  ['Max = 2', 'Max = 2.5', 'Shop.cfg:4', 'no fractions'],
  ['SPECIFICATION Spec', 'SPECIFICATION', 'Shop.cfg:1', 'after SPECIFICATION'],
  ['TypeOK Bounded', 'TypeOK /\\ Bounded', 'Shop.cfg:5', ': TypeOK Bounded'],
  ['TypeOK Bounded', 'Inv', 'Shop.cfg:5', 'define it in the spec'],
  ['TypeOK Bounded', 'Serve', 'Shop.cfg:5', 'Remove Serve from the invariants'],
  ['Bounded', 'Bounded\nFAIRNESS Serve', 'Shop.cfg:6', 'WF_vars'],
];

/** Mistakes that are valid TLA+, and get a warning. */
export const lookalikeMistakes: readonly Advised<number>[] = [
  ['\\E c \\in Clients', '\\E c \\in {Clients}', 28, 'remove the braces'],
  ['[c \\in Clients |-> "idle"]', '[Clients |-> "idle"]', 11, '[x \\in Clients |-> "idle"]'],
  ['![c] = "waiting"', '!.c = "waiting"', 18, '[c] instead of .c'],
  ['Append(queue, Order(c))', '[queue EXCEPT ![Len(queue) + 1] = c]', 17, 'Append(queue,'],
  ['Len(queue) < Max', "Max' = 1", 16, 'under VARIABLES'],
  ['Cardinality(served) <= 2', '\\A a, b \\in served : a # b', 36, 'write =>'],
  ['<<queue, status, served, total>>', '<<queue, status, total>>', 5, 'Add served to vars'],
];
