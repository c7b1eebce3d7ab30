---- MODULE Lock ----
(* async-lock's README, for one key: jobs hold the lock one at a time, in order. A job that exceeds
   maxExecutionTime is rejected and loses the lock, but nothing can stop it, so it finishes later. *)
EXTENDS Sequences
CONSTANTS Clients, Features
VARIABLES holders, line, overdue
vars == <<holders, line, overdue>>
Init == holders = {} /\ line = <<>> /\ overdue = {}
Grant(l) == IF l = <<>> THEN holders' = {} /\ line' = l ELSE holders' = {Head(l)} /\ line' = Tail(l)
Acquire(c) == /\ c \notin holders \cup overdue \cup {line[i] : i \in DOMAIN line}
              /\ IF holders = {} THEN Grant(<<c>>) ELSE line' = Append(line, c) /\ UNCHANGED holders
              /\ UNCHANGED overdue
Finish(c) == /\ c \in holders \cup overdue
             /\ overdue' = overdue \ {c}
             /\ IF c \in holders THEN Grant(line) ELSE UNCHANGED <<holders, line>>
Expire == "expiry" \in Features /\ holders # {} /\ overdue' = overdue \cup holders /\ Grant(line)
Next == Expire \/ \E c \in Clients : Acquire(c) \/ Finish(c)
Spec == Init /\ [][Next]_vars
MutualExclusion == \A a, b \in holders : a = b
====
