---- MODULE Tank ----
\* Each line of the log has the tank's new level. The actions reach the events in different ways.
EXTENDS Integers, Sequences, TLC, Json, IOUtils, CSV
VARIABLES level, at
Init == level = 0 /\ at = 1
Step(kind, logged) ==
  /\ \/ kind = "fill" /\ level' = level + 1
     \/ kind = "drain" /\ level > 0 /\ level' = level - 1
  /\ level' = logged
  /\ at' = at + 1
Follow(log) == at <= Len(log) /\ Step(log[at].kind, log[at].level)

Lines == ndJsonDeserialize(IOEnv.LOG)
Direct == at <= Len(Lines) /\ Step(Lines[at].data.kind, Lines[at].data.level)
Events == [i \in 1..Len(Lines) |-> Lines[i].data]
Projected == Follow(Events)
Unfinished == at <= Len(Events)

Rows == CSVRead(<<"time", "kind", "level">>, ",", IOEnv.LOG)
Copies == [i \in DOMAIN Rows |-> [time |-> atoi(Rows[i].time), kind |-> Rows[i].kind, level |-> atoi(Rows[i].level)]]
Ordered == SortSeq(SelectSeq(Copies, LAMBDA e : e.kind # "noise"), LAMBDA a, b : a.time < b.time)
Sorted == Follow(Ordered)

Kinds == [i \in DOMAIN Lines |-> Lines[i].data.kind]
Levels == [i \in DOMAIN Lines |-> Lines[i].data.level]
Columns == at <= Len(Kinds) /\ Step(Kinds[at], Levels[at])

Document == JsonDeserialize(IOEnv.LOG)
Nested == Follow(Document.run.events)
UnfinishedRun == at <= Len(Document.run.events)

RECURSIVE DataOf(_)
DataOf(lines) == IF lines = <<>> THEN <<>> ELSE <<Head(lines).data>> \o DataOf(Tail(lines))
Collected == DataOf(Lines)
Recursive == Follow(Collected)
Accepted == TLCGet("stats").diameter = Len(Lines) + 1

Other == ndJsonDeserialize("wrong.ndjson")
TwoLogs == Direct /\ Other[1].data.level = 1
Table == JsonDeserialize("table.json")
WithTable == Direct /\ Table[level + 1] = level
Cyclic == level' = Lines[at].data.level /\ at' = (at % Len(Lines)) + 1

Stop == at = Len(Lines) => TLCSet("exit", TRUE)
StopEarly == at = 3 => TLCSet("exit", TRUE)
NeverStuck == [](at <= Len(Lines) => [](TLCGet("queue") > 0 \/ at > Len(Lines)))
Progress == PrintT(<<"at", at>>)
====
