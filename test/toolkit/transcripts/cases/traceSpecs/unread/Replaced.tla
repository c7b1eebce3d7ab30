---- MODULE Replaced ----
\* The cfg replaces the reader, so that TLC can evaluate the spec without its Java code.
EXTENDS Naturals, Sequences, Json
VARIABLE at
Fixed(file) == <<1, 2, 9>>
Log == ndJsonDeserialize("run.ndjson")
Init == at = 1
Next == at <= Len(Log) /\ Log[at] = at /\ at' = at + 1
Positive == at > 0
====
