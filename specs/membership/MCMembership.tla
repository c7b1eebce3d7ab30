----------------------------- MODULE MCMembership -----------------------------
(***************************************************************************)
(* Named constant values for the finite models of Membership. Each cfg     *)
(* selects the ones it needs. The tens digit of a ballot is its epoch, so  *)
(* ballot 21 is round 1 of epoch 2.                                        *)
(***************************************************************************)
EXTENDS Membership

FourReplicas == {"a", "b", "c", "d"}
FiveReplicas == {"a", "b", "c", "d", "e"}
Original == {"a", "b", "c"}
\* A value for Storage, under which c and d are log replicas.
Leaders == {"a", "b", "e"}

OwnZones == [r \in Replica |-> r]
OneZone == [r \in Replica |-> "z1"]
\* d is in the same zone as a, and e is in the same zone as c.
ThreeZones == [r \in Replica |->
  CASE r \in {"a", "d"} -> "z1" [] r = "b" -> "z2" [] OTHER -> "z3"]

\* Values for Ballot. Most are named after the number of ballots in each epoch.
TwoThenOne == {11, 12, 21}
OnlyOne == {11}
OneEach == {11, 21}
TwoInOne == {11, 12}
TwoEach == {11, 12, 21, 22}
OneThenTwo == {11, 21, 22}
Chain == {11, 21, 24, 31}
\* In each epoch, rounds 1 to 5 belong to a, b, c, d and e.
OwnersInTurn == [b \in Ballot |->
  CASE b % Rounds = 1 -> "a" [] b % Rounds = 2 -> "b" [] b % Rounds = 3 -> "c"
    [] b % Rounds = 4 -> "d" [] OTHER -> "e"]
\* a owns the first ballot, and b owns all later ones.
OwnersAfter == [b \in Ballot |-> IF b = 11 THEN "a" ELSE "b"]

NoCalls == {}
OnePut == {"put1"}
Nobody == {}
OnlyFirst == {"a"}
OnlySecond == {"b"}
FirstTwo == {"a", "b"}
\* Values for Start: announcements carry the whole log, are never sent, or may
\* also omit the first slot.
Whole == {0}
NoCopy == {}
WholeOrTail == {0, 1}

NoCut == {}
Apart(p, q) == {<<p, q>>, <<q, p>>}
FirstTwoApart == Apart("a", "b")
\* a never receives from b.
SecondUnheard == {<<"b", "a">>}
OuterApart == Apart("a", "c")
ThirdCut == {"c"} \X Replica \cup Replica \X {"c"}

NoPlan == [p \in {} |-> [epoch |-> 1, members |-> {}]]
\* Values for Plan: d replaces c, or a is removed without a replacement.
SwapThird == [p \in {"swap"} |-> [epoch |-> 1, members |-> {"a", "b", "d"}]]
DropFirst == [p \in {"swap"} |-> [epoch |-> 1, members |-> {"b", "c"}]]
\* c is replaced by a log replica: d, in a's zone ("beside"), or e, in c's own
\* zone ("apart").
EitherZone == [p \in {"beside", "apart"} |->
  [epoch |-> 1, members |-> {"a", "b", IF p = "beside" THEN "d" ELSE "e"}]]
\* Two competing repairs of epoch 1: one replaces c with d, and the other b with
\* e. A third change makes a, b and e the members after epoch 2.
Healing == [p \in {"swap", "other", "back"} |->
  CASE p = "swap" -> [epoch |-> 1, members |-> {"a", "b", "d"}]
    [] p = "other" -> [epoch |-> 1, members |-> {"a", "c", "e"}]
    [] OTHER -> [epoch |-> 2, members |-> {"a", "b", "e"}]]
===============================================================================
