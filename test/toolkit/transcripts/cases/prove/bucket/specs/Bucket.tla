---- MODULE Bucket ----
(* A token bucket. Inv is inductive, and Weak is not. *)
EXTENDS Integers
CONSTANTS Capacity, Clients
ASSUME Capacity \in Nat /\ Capacity > 0
VARIABLES tokens, spent, served
TypeOK == tokens \in Nat /\ spent \in Nat /\ served \subseteq Clients
Init == tokens = Capacity /\ spent = 0 /\ served = {}
Take(c) == tokens > 0 /\ tokens' = tokens - 1 /\ spent' = spent + 1 /\ served' = served \cup {c}
Refill == tokens' = tokens + spent /\ spent' = 0 /\ served' = {}
Next == Refill \/ \E c \in Clients : Take(c)
Conserved == tokens + spent = Capacity
Inv == TypeOK /\ Conserved
Bounded == tokens <= Capacity
Weak == TypeOK /\ Bounded
RECURSIVE Sum(_)
Sum(n) == IF n = 0 THEN 0 ELSE n + Sum(n - 1)
Recursive == Sum(tokens) >= 0
Overflow == tokens > Capacity /\ UNCHANGED <<tokens, spent, served>>
NextOrOverflow == Next \/ Overflow
====
