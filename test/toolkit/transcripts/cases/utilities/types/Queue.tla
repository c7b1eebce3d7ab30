---- MODULE Queue ----
EXTENDS Sequences
CONSTANT Names
VARIABLES queue, held, odd
Pick == CHOOSE x : x \notin Names
Init == queue = <<>> /\ held = "nobody" /\ odd = Pick
Push(x) == queue' = Append(queue, x) /\ held' = x /\ UNCHANGED odd
Next == \E x \in Names : Push(x)
====
