/**
 * A token bucket spec. The tests of proof verdicts and of the `bisim prove` command share it, so
 * that the slow TLA+ parser (SANY) runs only once.
 */
export const bucketSpec = String.raw`---- MODULE Bucket ----
EXTENDS Integers, FiniteSets
CONSTANTS Capacity, Clients
ASSUME Capacity \in Nat /\ Capacity > 0
VARIABLES tokens, spent, served
Count == Nat
TypeOK == tokens \in Count /\ spent \in Count /\ served \subseteq Clients
Init == tokens = Capacity /\ spent = 0 /\ served = {}
Take(c) == tokens > 0 /\ tokens' = tokens - 1 /\ spent' = spent + 1 /\ served' = served \cup {c}
Refill == tokens' = tokens + spent /\ spent' = 0 /\ served' = {}
Next == Refill \/ \E c \in Clients : Take(c)
Conserved == tokens + spent = Capacity
Inv == TypeOK /\ Conserved
Bounded == tokens <= Capacity
Weak == TypeOK /\ Bounded
Small == tokens <= 1000
Fits == tokens \div 65536 < 65536
FewServed == Cardinality(served) <= spent
NotFive == ~\E a, b, c, d, e \in served :
  a \notin {b, c, d, e} /\ b \notin {c, d, e} /\ c \notin {d, e} /\ d # e
RECURSIVE Sum(_)
Sum(n) == IF n = 0 THEN 0 ELSE n + Sum(n - 1)
Recursive == Sum(tokens) >= 0
Overflow == tokens > Capacity /\ UNCHANGED <<tokens, spent, served>>
NextOrOverflow == Next \/ Overflow
NoInit == Init /\ tokens < 0
Outside == tokens' = [i \in 1..2 |-> tokens][3] /\ UNCHANGED <<spent, served>>
Bit == 0..1
Drains == <>(tokens = 0)
AlsoSmall == tokens < 1001
Both == spent <= Capacity /\ tokens <= 1000
Thrifty == spent < 3
Monotone == [][spent' >= spent]_spent
Empty == tokens = 0 /\ [][TRUE]_tokens
Partial == [i \in 1..2 |-> TRUE][tokens] \/ TRUE
====
`;

export function bucketCfg({
  init = 'Init',
  next = 'Next',
  capacity = 3,
  extraEntries = '',
} = {}): string {
  return `INIT ${init} NEXT ${next} INVARIANT Bounded
    CONSTANTS Capacity = ${capacity} Clients = {a, b} ${extraEntries}\n`;
}
