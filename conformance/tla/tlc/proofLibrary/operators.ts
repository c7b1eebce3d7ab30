// The operators that the proof library exports, by module. A model may evaluate them, so each has
// its real meaning. No definition uses another, so that any of them can be left out when a spec
// defines the same name.

/** Splits TLA+ text into definitions; an indented line continues the previous one. */
const tla = (text: TemplateStringsArray): string[] =>
  String.raw(text)
    .trim()
    .split(/\n(?=\S)/);

export const folds = tla`
MapThenFoldSet(Combine(_, _), zero, Map(_), Pick(_), items) ==
  LET fold[rest \in SUBSET items] ==
        IF rest = {} THEN zero ELSE Combine(Map(Pick(rest)), fold[rest \ {Pick(rest)}])
  IN fold[items]`;

export const functions = tla`
Range(fn) == {fn[k] : k \in DOMAIN fn}
Restrict(fn, keys) == [k \in keys |-> fn[k]]
RestrictDomain(fn, Keep(_)) == [k \in {j \in DOMAIN fn : Keep(j)} |-> fn[k]]
RestrictValues(fn, Keep(_)) == [k \in {j \in DOMAIN fn : Keep(fn[j])} |-> fn[k]]
IsRestriction(part, fn) == \A k \in DOMAIN part : k \in DOMAIN fn /\ part[k] = fn[k]
Pointwise(left, right, Combine(_, _)) == [k \in DOMAIN left |-> Combine(left[k], right[k])]
Inverse(fn, A, B) == [b \in B |-> CHOOSE a \in A : (\E k \in DOMAIN fn : fn[k] = b) => fn[a] = b]
AntiFunction(fn) == [b \in {fn[k] : k \in DOMAIN fn} |-> CHOOSE a \in DOMAIN fn : fn[a] = b]
IsInjective(fn) == \A j, k \in DOMAIN fn : j # k => fn[j] # fn[k]
Injection(A, B) == {fn \in [A -> B] : \A j, k \in A : j # k => fn[j] # fn[k]}
Surjection(A, B) == {fn \in [A -> B] : {fn[k] : k \in A} = B}
Bijection(A, B) ==
  {fn \in [A -> B] : {fn[k] : k \in A} = B /\ \A j, k \in A : j # k => fn[j] # fn[k]}
ExistsInjection(A, B) == {fn \in [A -> B] : \A j, k \in A : j # k => fn[j] # fn[k]} # {}
ExistsSurjection(A, B) == {fn \in [A -> B] : {fn[k] : k \in A} = B} # {}
ExistsBijection(A, B) ==
  {fn \in [A -> B] : {fn[k] : k \in A} = B /\ \A j, k \in A : j # k => fn[j] # fn[k]} # {}
SumFunctionOnSet(fn, keys) ==
  LET sum[rest \in SUBSET keys] ==
        IF rest = {} THEN 0 ELSE LET k == CHOOSE j \in rest : TRUE IN fn[k] + sum[rest \ {k}]
  IN sum[keys]
SumFunction(fn) ==
  LET sum[rest \in SUBSET DOMAIN fn] ==
        IF rest = {} THEN 0 ELSE LET k == CHOOSE j \in rest : TRUE IN fn[k] + sum[rest \ {k}]
  IN sum[DOMAIN fn]`;

export const naturalsInduction = tla`
NatInductiveDefHypothesis(fn, first, Step(_, _)) ==
  fn = CHOOSE h : h = [k \in Nat |-> IF k = 0 THEN first ELSE Step(h[k - 1], k)]
NatInductiveDefConclusion(fn, first, Step(_, _)) ==
  fn = [k \in Nat |-> IF k = 0 THEN first ELSE Step(fn[k - 1], k)]
FiniteNatInductiveDefHypothesis(fn, first, Step(_, _), low, high) ==
  fn = CHOOSE h : h = [k \in low..high |-> IF k = low THEN first ELSE Step(h[k - 1], k)]
FiniteNatInductiveDefConclusion(fn, first, Step(_, _), low, high) ==
  fn = [k \in low..high |-> IF k = low THEN first ELSE Step(fn[k - 1], k)]`;

export const wellFoundedInduction = tla`
IsTransitivelyClosedOn(rel, A) == \A a, b, c \in A : {<<a, b>>, <<b, c>>} \subseteq rel => <<a, c>> \in rel
IsWellFoundedOn(rel, A) == \A B \in (SUBSET A) \ {{}} : \E least \in B : \A b \in B : <<b, least>> \notin rel
SetLessThan(top, rel, A) == {a \in A : <<a, top>> \in rel}
WFDefOn(rel, A, Step(_, _)) ==
  \A p, q : \A a \in A : (\A b \in A : <<b, a>> \in rel => p[b] = q[b]) => Step(p, a) = Step(q, a)
OpDefinesFcn(fn, A, Step(_, _)) == fn = CHOOSE h : h = [a \in A |-> Step(h, a)]
WFInductiveDefines(fn, A, Step(_, _)) == fn = [a \in A |-> Step(fn, a)]
WFInductiveUnique(A, Step(_, _)) ==
  \A p, q : (p = [a \in A |-> Step(p, a)] /\ q = [a \in A |-> Step(q, a)]) => p = q
TransitiveClosureOn(rel, A) ==
  {p \in A \X A : \A B \in SUBSET A :
     (\A a \in B \cup {p[1]}, b \in A : <<a, b>> \in rel => b \in B) => p[2] \in B}
OpToRel(Less(_, _), A) == {p \in A \X A : Less(p[1], p[2])}
PreImage(Map(_), A, rel) == {p \in A \X A : <<Map(p[1]), Map(p[2])>> \in rel}
LexPairOrdering(major, minor, A, B) ==
  {<<p, q>> \in (A \X B) \X (A \X B) : <<p[1], q[1]>> \in major \/ (p[1] = q[1] /\ <<p[2], q[2]>> \in minor)}
LexProductOrdering(rel, A, size) ==
  {<<p, q>> \in [1..size -> A] \X [1..size -> A] :
     \E k \in 1..size : <<p[k], q[k]>> \in rel /\ \A j \in 1..(k - 1) : p[j] = q[j]}`;

export const finiteSets = tla`
FiniteSubsetsOf(A) == {B \in SUBSET A : IsFiniteSet(B)}
StrictSubsetOrdering(A) == {<<B, C>> \in (SUBSET A) \X (SUBSET A) : B # C /\ B \subseteq C}`;

export const bags = tla`
Scaling(factor, bag) == IF factor <= 0 THEN EmptyBag ELSE [e \in DOMAIN bag |-> factor * bag[e]]
SeqToBag(xs) == [e \in {xs[k] : k \in DOMAIN xs} |-> Cardinality({k \in DOMAIN xs : xs[k] = e})]`;

export const sequenceOps = tla`
Cons(e, xs) == <<e>> \o xs
InsertAt(xs, k, e) == Append(SubSeq(xs, 1, k - 1), e) \o SubSeq(xs, k, Len(xs))
RemoveAt(xs, k) == SubSeq(xs, 1, k - 1) \o SubSeq(xs, k + 1, Len(xs))
Front(xs) == [k \in 1..(Len(xs) - 1) |-> xs[k]]
Last(xs) == xs[Len(xs)]
Reverse(xs) == [k \in 1..Len(xs) |-> xs[Len(xs) + 1 - k]]
IsPrefix(xs, ys) == Len(xs) <= Len(ys) /\ \A k \in 1..Len(xs) : xs[k] = ys[k]
IsStrictPrefix(xs, ys) == Len(xs) < Len(ys) /\ \A k \in 1..Len(xs) : xs[k] = ys[k]
IsSuffix(xs, ys) == Len(xs) <= Len(ys) /\ \A k \in 1..Len(xs) : xs[k] = ys[k + Len(ys) - Len(xs)]
IsStrictSuffix(xs, ys) == Len(xs) < Len(ys) /\ \A k \in 1..Len(xs) : xs[k] = ys[k + Len(ys) - Len(xs)]`;

export const sequencesExt = tla`
ToSet(xs) == {xs[k] : k \in DOMAIN xs}
TupleOf(A, size) == [1..size -> A]
SeqOf(A, limit) == UNION {[1..size -> A] : size \in 0..limit}
BoundedSeq(A, limit) == UNION {[1..size -> A] : size \in 0..limit}
Contains(xs, e) == e \in {xs[k] : k \in 1..Len(xs)}
Remove(xs, e) == SelectSeq(xs, LAMBDA other : other # e)
ReplaceAll(xs, from, to) == [k \in 1..Len(xs) |-> IF xs[k] = from THEN to ELSE xs[k]]
ReplaceAt(xs, at, e) == [k \in DOMAIN xs |-> IF k = at THEN e ELSE xs[k]]
SeqMod(k, size) == ((k - 1) % size) + 1`;

export const sequenceInduction = tla`
StrictPrefixesDetermineDef(A, Step(_, _)) ==
  \A p, q : \A xs \in Seq(A) :
    (\A ys \in {SubSeq(xs, 1, k - 1) : k \in 1..Len(xs)} : p[ys] = q[ys]) => Step(p, xs) = Step(q, xs)
StrictSuffixesDetermineDef(A, Step(_, _)) ==
  \A p, q : \A xs \in Seq(A) :
    (\A ys \in {SubSeq(xs, k + 1, Len(xs)) : k \in 1..Len(xs)} : p[ys] = q[ys]) => Step(p, xs) = Step(q, xs)
TailInductiveDefHypothesis(fn, A, first, Step(_, _)) ==
  fn = CHOOSE h : h = [xs \in Seq(A) |-> IF Len(xs) = 0 THEN first ELSE Step(h[Tail(xs)], xs)]
TailInductiveDefConclusion(fn, A, first, Step(_, _)) ==
  fn = [xs \in Seq(A) |-> IF Len(xs) = 0 THEN first ELSE Step(fn[Tail(xs)], xs)]
FrontInductiveDefHypothesis(fn, A, first, Step(_, _)) ==
  fn = CHOOSE h : h = [xs \in Seq(A) |-> IF Len(xs) = 0 THEN first ELSE Step(h[SubSeq(xs, 1, Len(xs) - 1)], xs)]
FrontInductiveDefConclusion(fn, A, first, Step(_, _)) ==
  fn = [xs \in Seq(A) |-> IF Len(xs) = 0 THEN first ELSE Step(fn[SubSeq(xs, 1, Len(xs) - 1)], xs)]`;
