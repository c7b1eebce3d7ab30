---- MODULE Breaker ----
EXTENDS Naturals
VARIABLES failures, open

Init == failures = 0 /\ open = FALSE
Succeed == ~open /\ failures' = 0 /\ UNCHANGED open
Fail == ~open /\ failures' = failures + 1 /\ open' = (failures' = 3)
Reset == open /\ failures' = 0 /\ open' = FALSE
Next == Succeed \/ Fail \/ Reset

OpenAtLimit == open <=> (failures = 3)
====
