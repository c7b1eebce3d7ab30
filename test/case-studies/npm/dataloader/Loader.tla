---- MODULE Loader ----
(* DataLoader's README: loads within one window form a batch, a cached key is not requested again
   until it is cleared, and the keys of a failed batch are not cached. One batch is sent at a time. *)
EXTENDS Naturals, Sequences
CONSTANTS Keys, Most
VARIABLES batch, sent, cached
vars == <<batch, sent, cached>>
Init == batch = <<>> /\ sent = <<>> /\ cached = {}
Load(k) == /\ Len(batch) < Most
           /\ batch' = IF k \in cached THEN batch ELSE Append(batch, k)
           /\ cached' = cached \cup {k} /\ UNCHANGED sent
Clear(k) == cached' = cached \ {k} /\ UNCHANGED <<batch, sent>>
Prime(k) == cached' = cached \cup {k} /\ UNCHANGED <<batch, sent>>
Tick == sent = <<>> /\ sent' = batch /\ batch' = <<>> /\ UNCHANGED cached
Answer(ok) == /\ sent # <<>> /\ sent' = <<>> /\ UNCHANGED batch
              /\ cached' = IF ok THEN cached ELSE cached \ {sent[i] : i \in DOMAIN sent}
Next == Tick \/ (\E k \in Keys : Load(k) \/ Clear(k) \/ Prime(k)) \/ \E ok \in BOOLEAN : Answer(ok)
Spec == Init /\ [][Next]_vars
====
