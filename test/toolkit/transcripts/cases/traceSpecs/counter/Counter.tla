---- MODULE Counter ----
EXTENDS Integers, Sequences, TLC, TLCExt, Json, IOUtils
VARIABLES n, seen
Log == ndJsonDeserialize(IOEnv.LOG)
Init == n = 0 /\ seen = <<>>
Next == n' \in {n, n + 1} /\ UNCHANGED seen
Level == TLCGet("level")
Logged == Level <= Len(Log) /\ n' = Log[Level].n
View == <<n, Level>>
Accepted == TLCGet("stats").diameter = Len(Log) + 1
Small == n < 2
History == Len(seen) < Len(Log) /\ Log[Len(seen) + 1].n = 1 /\ seen' = Append(seen, "x") /\ n' = n
Export == JsonSerialize("trace.json", Trace)
====
