---- MODULE Register ----
(* A register; a write takes effect at some moment between its call and its answer. *)
CONSTANT Clients
VARIABLES value, call
Init == value = "none" /\ call = [c \in Clients |-> "idle"]
Invoke(c) == call[c] = "idle" /\ call' = [call EXCEPT ![c] = "open"] /\ UNCHANGED value
Apply(c) == call[c] = "open" /\ call' = [call EXCEPT ![c] = "applied"] /\ value' = c
Answer(c) == call[c] = "applied" /\ call' = [call EXCEPT ![c] = "idle"] /\ UNCHANGED value
Next == \E c \in Clients : Invoke(c) \/ Apply(c) \/ Answer(c)
TypeOK == value \in Clients \cup {"none"}
====
