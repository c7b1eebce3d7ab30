---- MODULE Steps ----
EXTENDS Integers, Sequences, TLC, Json
VARIABLES n, l
vars == <<n, l>>
Log == ndJsonDeserialize("log")
Init == n = 0 /\ l = 1
Step == l <= Len(Log) /\ n' \in {n - 1, n + 1} /\ n' = Log[l].n /\ l' = l + 1
Idle == l > Len(Log) /\ n' = n + 1 /\ l' = l /\ TLCSet("exit", TRUE)
Spec == Init /\ [][Step \/ Idle]_vars /\ WF_vars(Step \/ Idle)
Grows == <>(n = 2)
StaysHigh == [](n = 2 => [](n >= 2))
====
