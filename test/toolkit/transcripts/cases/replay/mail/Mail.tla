-------------------------------- MODULE Mail --------------------------------
(* Each action picks its arguments in another way. *)
EXTENDS Naturals, Sequences

CONSTANTS Users, Nobody

VARIABLES msgs, inbox, sent, last
vars == <<msgs, inbox, sent, last>>

Init ==
  /\ msgs = {}
  /\ inbox = [u \in Users |-> <<>>]
  /\ sent = 0
  /\ last = Nobody

Send(u) ==
  /\ sent < 2
  /\ sent' = sent + 1
  /\ msgs' = msgs \cup {[to |-> u, n |-> sent + 1]}
  /\ UNCHANGED <<inbox, last>>

Receive(m) ==
  /\ inbox[m.to] = <<>>
  /\ inbox' = [inbox EXCEPT ![m.to] = Append(@, m.n)]
  /\ msgs' = msgs \ {m}
  /\ UNCHANGED <<sent, last>>

Lose ==
  /\ UNCHANGED <<inbox, sent, last>>
  /\ LET late == {m \in msgs : m.n > 0}
     IN \E m \in late : (\E other \in msgs : other # m) /\ msgs' = msgs \ {m}

Read(u, n) ==
  /\ inbox' = [inbox EXCEPT ![u] = Tail(@)]
  /\ last' = u
  /\ UNCHANGED <<msgs, sent>>

Next ==
  \/ \E u \in Users : Send(u)
  \/ \E m \in msgs : Receive(m)
  \/ Lose
  \/ \E u \in Users : inbox[u] # <<>> /\ Read(u, Head(inbox[u]))
=============================================================================
