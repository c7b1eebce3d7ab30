---- MODULE Post ----
\* Two processes exchange one letter. </script><img src=x onerror=alert(1)>
EXTENDS Naturals
VARIABLES phase, msgs, clock

Process == {"a", "b"}
Letter(p) == [from |-> p, type |-> "<img src=x onerror=alert(2)>"]

Init == phase = [p \in Process |-> "idle"] /\ msgs = {} /\ clock = 0

Send(p) ==
  /\ phase[p] = "idle"
  /\ msgs = {}
  /\ phase' = [phase EXCEPT ![p] = "sent"]
  /\ msgs' = {Letter(p)}
  /\ UNCHANGED clock

Receive(p) ==
  /\ phase[p] = "idle"
  /\ msgs # {}
  /\ phase' = [phase EXCEPT ![p] = "read"]
  /\ msgs' = {}
  /\ UNCHANGED clock

Tick == clock' = clock + 1 /\ UNCHANGED <<phase, msgs>>

Jump == clock = 1999 /\ clock' \in 1..1000000 /\ UNCHANGED <<phase, msgs>>

Next == (\E p \in Process : Send(p) \/ Receive(p)) \/ Tick \/ Jump

Early == clock # 3
Never == clock < 0
====
