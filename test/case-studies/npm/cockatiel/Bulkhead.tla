---- MODULE Bulkhead ----
(* cockatiel's bulkhead(limit, queue): at most Limit calls run, up to Queue more wait for a free
   slot, and the rest are rejected. A waiter whose signal is aborted is skipped when its turn comes.
   The README promises no fairness, so a new call may take the slot that was just freed for the
   waiter in `woken`, which then goes to the back of the line. *)
EXTENDS Naturals, Sequences, FiniteSets
CONSTANTS Calls, Limit, Queue, Features
VARIABLES running, line, aborted, woken
vars == <<running, line, aborted, woken>>
Waiting(l) == {l[i] : i \in DOMAIN l}
Init == running = {} /\ line = <<>> /\ aborted = {} /\ woken = {}
RECURSIVE Serve(_, _)
Serve(r, l) == IF l # <<>> /\ Cardinality(r) < Limit
               THEN Serve(r \cup ({Head(l)} \ aborted), Tail(l))
               ELSE [r |-> r, l |-> l]
Settle(s) == running' = s.r /\ line' = s.l /\ aborted' = aborted \cap Waiting(s.l)
Execute(c) == /\ c \notin running \cup Waiting(line) /\ woken' = {}
              /\ \/ Settle(Serve(running, IF Len(line) < Queue THEN Append(line, c) ELSE line))
                 \/ \E w \in woken : Settle(Serve((running \ {w}) \cup {c}, Append(line, w)))
Finish(c) == c \in running /\ Settle(Serve(running \ {c}, line)) /\ woken' = running' \ running
Abort(c) == /\ "abort" \in Features /\ c \in Waiting(line) \ aborted
            /\ aborted' = aborted \cup {c} /\ UNCHANGED <<running, line, woken>>
Next == \E c \in Calls : Execute(c) \/ Finish(c) \/ Abort(c)
Spec == Init /\ [][Next]_vars
NoIdleSlot == line # <<>> => Cardinality(running) = Limit
====
