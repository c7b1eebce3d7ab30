---- MODULE Register ----
(* A register; a write takes effect at some moment between its call and its answer. *)
EXTENDS Naturals
CONSTANT Clients
VARIABLES value, call
vars == <<value, call>>
TypeOK == value \in Clients \cup {"none"}
Init == value = "none" /\ call = [c \in Clients |-> "idle"]
Invoke(c) == call[c] = "idle" /\ call' = [call EXCEPT ![c] = "open"] /\ UNCHANGED value
Apply(c) == call[c] = "open" /\ call' = [call EXCEPT ![c] = "applied"] /\ value' = c
Answer(c) == call[c] = "applied" /\ call' = [call EXCEPT ![c] = "idle"] /\ UNCHANGED value
Next == \/ \E c \in Clients : Invoke(c)
        \/ \E c \in Clients : Apply(c)
        \/ \E c \in Clients : Answer(c)
Spec == Init /\ [][Next]_vars
WrittenInv == (\E c \in Clients : call[c] = "applied") => value # "none"
====
