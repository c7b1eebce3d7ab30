---- MODULE Mailbox ----
EXTENDS Naturals
VARIABLES queued, sent, age
vars == <<queued, sent, age>>
Init == queued = 0 /\ sent = 0 /\ age = 0
Write == queued + sent < 2 /\ queued' = queued + 1 /\ UNCHANGED <<sent, age>>
Reconnect == sent' = sent + queued /\ queued' = 0 /\ UNCHANGED age
Restart == UNCHANGED vars
Tick == age < 1 /\ age' = age + 1 /\ UNCHANGED <<queued, sent>>
Next == Write \/ Reconnect \/ Restart \/ Tick
TypeOK == queued + sent <= 2
====
