---- MODULE Split ----
\* Two counters share a log. The spec follows the lines of one directly, and a copy of the other's.
EXTENDS Integers, Sequences, Json
VARIABLES a, b, atA, atB
Lines == ndJsonDeserialize("run.ndjson")
OfA == SelectSeq(Lines, LAMBDA line : line.node = "a")
LinesOfB == SelectSeq(Lines, LAMBDA line : line.node = "b")
OfB == [i \in DOMAIN LinesOfB |-> [count |-> LinesOfB[i].count]]
Init == a = 0 /\ b = 0 /\ atA = 1 /\ atB = 1
StepA == atA <= Len(OfA) /\ a' = a + 1 /\ a' = OfA[atA].count /\ atA' = atA + 1 /\ UNCHANGED <<b, atB>>
StepB == atB <= Len(OfB) /\ b' = b + 1 /\ b' = OfB[atB].count /\ atB' = atB + 1 /\ UNCHANGED <<a, atA>>
Next == StepA \/ StepB
====
