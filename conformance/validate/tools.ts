/**
 * The TLA+ module of helper operators that every generated module extends. It imports the standard
 * modules as LOCAL instances, so that their names cannot clash with the spec's.
 */
import type { GeneratedModule } from '../tlc/stage.ts';

export const toolsName = 'BisimTools';
/** A model value that differs from every value that a spec can produce. */
export const noneName = 'BisimNone';

const text = `---- MODULE ${toolsName} ----
LOCAL INSTANCE TLC
LOCAL INSTANCE Integers
LOCAL INSTANCE Sequences
LOCAL INSTANCE FiniteSets
CONSTANT ${noneName}
BisimMinus(n) == -n
BisimPlus(m, n) == m + n
BisimLess(m, n) == m < n
BisimJoin(s, t) == s \\o t
BisimSize(s) == Len(s)
BisimTail(s) == Tail(s)
BisimPrint(v) == PrintT(v)
BisimViolated(t, n, k) == PrintT(<<"@bisim violated", t, n, k>>) /\\ FALSE
BisimFunction(keys, values) ==
  [k \\in {keys[i] : i \\in DOMAIN keys} |-> values[CHOOSE i \\in DOMAIN keys : keys[i] = k]]
\\* TLC has no test for the type of a value, but prints each type in its own way.
BisimOpening(v) == SubSeq(ToString(v), 1, 1)
BisimKeys(v) == IF BisimOpening(v) \\in {"<", "[", "("} THEN DOMAIN v ELSE v
BisimMembers(v) == IF BisimOpening(v) = "<" THEN {v[i] : i \\in DOMAIN v} ELSE BisimKeys(v)
\\* The second element of a pair is 1: a size, 2: some members, 3: some entries, 4: all entries.
RECURSIVE BisimIs(_, _)
BisimIs(given, v) ==
  IF Len(given) = 0 THEN TRUE
  ELSE IF Len(given) = 1 THEN given[1] = v
  ELSE IF given[1] = 1 THEN Cardinality(BisimKeys(v)) = given[2]
  ELSE IF given[1] = 2
  THEN \\A i \\in DOMAIN given[2] : \\E e \\in BisimMembers(v) : BisimIs(given[2][i], e)
  ELSE /\\ BisimOpening(v) \\in {"<", "[", "("}
       /\\ given[1] = 4 => Cardinality(DOMAIN v) = Len(given[2])
       /\\ \\A i \\in DOMAIN given[2] :
            given[2][i][1] \\in DOMAIN v /\\ BisimIs(given[2][i][2], v[given[2][i][1]])
BisimPick(given, S) ==
  IF Len(given) = 0 THEN S
  ELSE IF Len(given) > 1 THEN {v \\in S : BisimIs(given, v)}
  ELSE IF given[1] \\in S THEN {given[1]} ELSE {}
RECURSIVE BisimPut(_, _, _, _)
BisimPut(old, path, kind, v) ==
  IF path = <<>>
  THEN CASE kind = "put" -> v
         [] kind = "add" -> old \\cup v
         [] kind = "remove" -> old \\ v
         [] kind = "append" -> old \\o v
         [] kind = "drop" -> SubSeq(old, v + 1, Len(old))
  ELSE IF path[1] \\in DOMAIN old
  THEN [old EXCEPT ![path[1]] = BisimPut(old[path[1]], Tail(path), kind, v)]
  ELSE ${noneName}
RECURSIVE BisimChanged(_, _)
BisimChanged(old, parts) ==
  IF parts = <<>> THEN old
  ELSE BisimChanged(BisimPut(old, parts[1][1], parts[1][2], parts[1][3]), Tail(parts))
BisimClear(traces) == \\A t \\in traces : TLCSet(t, -1)
BisimReach(t, n) ==
  IF TLCGet(t) < n THEN TLCSet(t, n) /\\ PrintT(<<"@bisim", t, n>>) ELSE TRUE
BisimCount(key, max) == TLCGet(key) < max /\\ TLCSet(key, TLCGet(key) + 1)
BisimSpend(key, max) ==
  IF TLCGet(key) < max
  THEN TLCSet(key, TLCGet(key) + 1)
  ELSE /\\ IF TLCGet(key) = max THEN TLCSet(key, max + 1) /\\ PrintT("@bisim spent") ELSE TRUE
       /\\ FALSE
RECURSIVE BisimSum(_, _)
BisimSum(at, n) == IF n = 0 THEN 0 ELSE at[n] + BisimSum(at, n - 1)
BisimFurther(key, at) ==
  LET sum == BisimSum(at, Len(at))
  IN IF TLCGet(key) < sum THEN TLCSet(key, sum) /\\ PrintT("@bisim at " \\o ToString(at)) ELSE TRUE
====
`;

export const toolsModule: GeneratedModule = { name: toolsName, text };
