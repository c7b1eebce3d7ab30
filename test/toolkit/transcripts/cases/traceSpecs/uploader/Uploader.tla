---- MODULE Uploader ----
\* A worker runs the jobs of a file. An upload takes a lock, which the next resize releases.
EXTENDS Naturals, Sequences, Json
VARIABLES next, isLocked
vars == <<next, isLocked>>
Jobs == ndJsonDeserialize("uploads.ndjson")
Init == next = 1 /\ isLocked = FALSE
HasJob == next <= Len(Jobs)
Resize == HasJob /\ Jobs[next].kind = "resize" /\ isLocked' = FALSE /\ next' = next + 1
Upload == HasJob /\ Jobs[next].kind = "upload" /\ isLocked' = TRUE /\ next' = next + 1
Work == Resize \/ Upload
Idle == next > Len(Jobs) /\ ~isLocked /\ UNCHANGED vars
Next == Work \/ Idle
Branching == IF HasJob THEN Work ELSE ~isLocked /\ next' = next /\ UNCHANGED isLocked
Pausing == Work \/ (HasJob /\ UNCHANGED vars)
TypeOK == isLocked \in BOOLEAN
InRange == next \in 1..Len(Jobs)
====
