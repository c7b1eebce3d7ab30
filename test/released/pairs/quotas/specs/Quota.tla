---- MODULE Quota ----
EXTENDS Naturals
CONSTANT Limit
VARIABLE used

Init == used = 0
Admit == used < Limit /\ used' = used + 1
Renew == used' = 0
Next == Admit \/ Renew

WithinLimit == used <= Limit
====
