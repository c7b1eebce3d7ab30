---------------------------- MODULE TokenReturn ----------------------------
(***************************************************************************)
(* A refund can leave a router with more tokens than its account may keep  *)
(* (RefundMax of Settlement). It gives them up and tells the server, which *)
(* reduces its latest grants to that router. Simply adding them to the     *)
(* bucket would be wrong: it may have filled up and been drained since.    *)
(*                                                                         *)
(* By NetGrantsInv, the bucket is that of a server that made the reduced   *)
(* grants in the first place. They thus total at most BucketCap + Rate * t *)
(* in any t time units, the premise of GlobalAdmission's WindowBound. That *)
(* last step is an argument: GlobalAdmissionProof covers grants of any     *)
(* size, but has no returns.                                               *)
(*                                                                         *)
(* Returns may be lost, delayed, reordered or duplicated. Restarts are     *)
(* omitted, because only the run that made a grant accepts its return.     *)
(* test/triad/services/admission/tokenReturn.slow.test.ts replays this     *)
(* spec on the code.                                                       *)
(***************************************************************************)
EXTENDS Integers, Sequences

CONSTANTS Routers, Rate, BucketCap, GrantsMax, ReturnsMax

VARIABLES
  bucket,   \* the tokens in the server's bucket
  grants,   \* its grants, oldest first; `refill` is history: the tokens earned
            \* between this grant and the next
  returns   \* the returns sent, by number; `credited` is history

vars == <<bucket, grants, returns>>

Min(a, b) == IF a < b THEN a ELSE b

Init == bucket = BucketCap /\ grants = <<>> /\ returns = <<>>

Grant(r, n) ==
  /\ n <= bucket /\ Len(grants) < GrantsMax
  /\ bucket' = bucket - n
  /\ grants' = Append(grants,
       [router |-> r, tokens |-> n, accepted |-> {}, refill |-> 0])
  /\ UNCHANGED returns

Advance ==
  /\ bucket < BucketCap
  /\ bucket' = Min(BucketCap, bucket + Rate)
  /\ grants' = [grants EXCEPT ![Len(grants)].refill = @ + Rate]
  /\ UNCHANGED returns

\* The router that last received grant g gives up n tokens.
ReturnSurplus(g, n) ==
  /\ g <= Len(grants) /\ Len(returns) < ReturnsMax
  /\ returns' = Append(returns, [grant |-> g, tokens |-> n, credited |-> 0])
  /\ UNCHANGED <<bucket, grants>>

\* Applies `rest` tokens of return k to the grants up to i. The tokens `missing`
\* from the bucket are those of the latest grants; refills replaced the others.
RECURSIVE Reduced(_, _, _, _)
Reduced(k, i, rest, missing) ==
  IF i = 0 \/ missing <= 0 THEN [grants |-> grants, rest |-> rest]
  ELSE LET g == grants[i]
           applies == /\ g.router = grants[returns[k].grant].router
                      /\ i <= returns[k].grant
           n == IF applies THEN Min(rest, Min(g.tokens, missing)) ELSE 0
       IN [Reduced(k, i - 1, rest - n, missing - g.tokens) EXCEPT
             !.grants[i].tokens = @ - n]

AcceptReturn(k) ==
  /\ k <= Len(returns)
  /\ k \notin grants[returns[k].grant].accepted
  /\ LET after == Reduced(k, Len(grants), returns[k].tokens, BucketCap - bucket)
         n == returns[k].tokens - after.rest
     IN /\ bucket' = bucket + n
        /\ grants' = [after.grants EXCEPT ![returns[k].grant].accepted = @ \cup {k}]
        /\ returns' = [returns EXCEPT ![k].credited = @ + n]

Next ==
  \/ \E r \in Routers, n \in 1..BucketCap : Grant(r, n)
  \/ \E g \in 1..GrantsMax, n \in 1..BucketCap : ReturnSurplus(g, n)
  \/ \E k \in 1..ReturnsMax : AcceptReturn(k)
  \/ Advance

Spec == Init /\ [][Next]_vars

-----------------------------------------------------------------------------
RECURSIVE LevelAfter(_)
LevelAfter(i) ==
  IF i = 0 THEN BucketCap
  ELSE Min(BucketCap, LevelAfter(i - 1) - grants[i].tokens + grants[i].refill)

NetGrantsInv ==
  /\ bucket = LevelAfter(Len(grants))
  /\ \A i \in DOMAIN grants : grants[i].tokens \in 0..LevelAfter(i - 1)

AtMostOnceInv == \A k \in DOMAIN returns : returns[k].credited <= returns[k].tokens
=============================================================================
