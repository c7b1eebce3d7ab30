/**
 * The TLA+ module of helper operators that every module generated for trace validation extends. It
 * imports the standard modules as LOCAL instances, so that their names cannot clash with the
 * spec's. The operators do three things:
 * - Match a value against a recorded pattern, which is <<>> for any value, <<v>> for exactly v, or
 *   a pair of a kind and its data.
 * - Apply recorded partial updates to a value.
 * - Count and print the progress of a search, in TLC's registers (TLCGet, TLCSet).
 */
import type { GeneratedModule } from '../../tla/tlc/stage.ts';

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
BisimFirstChar(v) == SubSeq(ToString(v), 1, 1)
BisimKeys(v) == IF BisimFirstChar(v) \\in {"<", "[", "("} THEN DOMAIN v ELSE v
BisimMembers(v) == IF BisimFirstChar(v) = "<" THEN {v[i] : i \\in DOMAIN v} ELSE BisimKeys(v)
\\* The second element of a pair is 1: a size, 2: some members, 3: some entries, 4: all entries.
RECURSIVE BisimMatches(_, _)
BisimMatches(pattern, v) ==
  IF Len(pattern) = 0 THEN TRUE
  ELSE IF Len(pattern) = 1 THEN pattern[1] = v
  ELSE IF pattern[1] = 1 THEN Cardinality(BisimKeys(v)) = pattern[2]
  ELSE IF pattern[1] = 2
  THEN \\A i \\in DOMAIN pattern[2] : \\E e \\in BisimMembers(v) : BisimMatches(pattern[2][i], e)
  ELSE /\\ BisimFirstChar(v) \\in {"<", "[", "("}
       /\\ pattern[1] = 4 => Cardinality(DOMAIN v) = Len(pattern[2])
       /\\ \\A i \\in DOMAIN pattern[2] :
            pattern[2][i][1] \\in DOMAIN v /\\ BisimMatches(pattern[2][i][2], v[pattern[2][i][1]])
BisimMatchingElements(pattern, S) ==
  IF Len(pattern) = 0 THEN S
  ELSE IF Len(pattern) > 1 THEN {v \\in S : BisimMatches(pattern, v)}
  ELSE IF pattern[1] \\in S THEN {pattern[1]} ELSE {}
RECURSIVE BisimApplyUpdate(_, _, _, _)
BisimApplyUpdate(old, path, kind, v) ==
  IF path = <<>>
  THEN CASE kind = "put" -> v
         [] kind = "add" -> old \\cup v
         [] kind = "remove" -> old \\ v
         [] kind = "append" -> old \\o v
         [] kind = "drop" -> SubSeq(old, v + 1, Len(old))
  ELSE IF path[1] \\in DOMAIN old
  THEN [old EXCEPT ![path[1]] = BisimApplyUpdate(old[path[1]], Tail(path), kind, v)]
  ELSE IF kind = "put" /\\ Len(path) = 1 THEN (path[1] :> v) @@ old
  ELSE ${noneName}
RECURSIVE BisimApplyUpdates(_, _)
BisimApplyUpdates(old, parts) ==
  IF parts = <<>> THEN old
  ELSE BisimApplyUpdates(BisimApplyUpdate(old, parts[1][1], parts[1][2], parts[1][3]), Tail(parts))
BisimResetRegisters(traces) == \\A t \\in traces : TLCSet(t, -1)
BisimReportProgress(t, n) ==
  IF TLCGet(t) < n THEN TLCSet(t, n) /\\ PrintT(<<"@bisim", t, n>>) ELSE TRUE
BisimIncrementBelow(key, max) == TLCGet(key) < max /\\ TLCSet(key, TLCGet(key) + 1)
BisimSpendStep(key, max) ==
  IF TLCGet(key) < max
  THEN TLCSet(key, TLCGet(key) + 1)
  ELSE /\\ IF TLCGet(key) = max THEN TLCSet(key, max + 1) /\\ PrintT("@bisim spent") ELSE TRUE
       /\\ FALSE
\\* Trace t of n events takes silent steps until it has matched, or has used up its budget.
BisimSpendSilentStep(t, n, key, max) ==
  IF TLCGet(t) = n THEN FALSE
  ELSE IF TLCGet(key) < max THEN TLCSet(key, TLCGet(key) + 1)
  ELSE /\\ IF TLCGet(key) = max THEN TLCSet(key, max + 1) /\\ PrintT(<<"@bisim spent", t>>) ELSE TRUE
       /\\ FALSE
RECURSIVE BisimSum(_, _)
BisimSum(at, n) == IF n = 0 THEN 0 ELSE at[n] + BisimSum(at, n - 1)
BisimReportFurthest(key, at) ==
  LET sum == BisimSum(at, Len(at))
  IN IF TLCGet(key) < sum THEN TLCSet(key, sum) /\\ PrintT("@bisim at " \\o ToString(at)) ELSE TRUE
====
`;

export const toolsModule: GeneratedModule = { name: toolsName, text };
