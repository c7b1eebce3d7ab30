---- MODULE Queue ----
(* fastq's README: tasks start in order, at most `concurrency` at once, and none while the queue is
   paused. The concurrency can be altered at runtime. That raising it starts waiting tasks at once
   is not promised, so old versions are checked with a constant concurrency. *)
EXTENDS Naturals
CONSTANTS Most, Limits
VARIABLES waiting, running, limit, paused
vars == <<waiting, running, limit, paused>>
Min(a, b) == IF a < b THEN a ELSE b
Init == waiting = 0 /\ running = 0 /\ limit = 1 /\ paused = FALSE
Dispatch(w, r, l, p) == LET n == IF p \/ r >= l THEN 0 ELSE Min(w, l - r) IN
  waiting' = w - n /\ running' = r + n /\ limit' = l /\ paused' = p
Push == waiting < Most /\ Dispatch(waiting + 1, running, limit, paused)
Done == running > 0 /\ Dispatch(waiting, running - 1, limit, paused)
Pause == ~paused /\ Dispatch(waiting, running, limit, TRUE)
Resume == paused /\ Dispatch(waiting, running, limit, FALSE)
SetLimit(l) == l # limit /\ Dispatch(waiting, running, l, paused)
Next == Push \/ Done \/ Pause \/ Resume \/ \E l \in Limits : SetLimit(l)
Spec == Init /\ [][Next]_vars
====
