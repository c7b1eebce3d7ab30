-------------------------------- MODULE Lock --------------------------------
(***************************************************************************)
(* A lock with a queue of waiting clients.  Replace this module with your  *)
(* own protocol, but keep the form of Next: one action per line, over      *)
(* constant sets.  Choose state-dependent values inside an action.         *)
(***************************************************************************)
EXTENDS Naturals, Sequences

CONSTANTS
  Clients, \* the clients that may request the lock
  Nobody   \* the holder of a free lock

ASSUME Nobody \notin Clients

VARIABLES
  holder, \* the client that has the lock, or Nobody
  line    \* the FIFO queue of waiting clients

vars == <<holder, line>>

Waiting == {line[i] : i \in 1..Len(line)}

TypeOK ==
  /\ holder \in Clients \cup {Nobody}
  /\ line \in Seq(Clients)

Init ==
  /\ holder = Nobody
  /\ line = <<>>

(* Client c, who neither has the lock nor waits for it, joins the line. *)
Ask(c) ==
  /\ c # holder
  /\ c \notin Waiting
  /\ line' = Append(line, c)
  /\ UNCHANGED holder

(* The lock is free: the first in line gets it. *)
Grant ==
  /\ holder = Nobody
  /\ line # <<>>
  /\ holder' = Head(line)
  /\ line' = Tail(line)

(* Client c releases the lock. *)
GiveBack(c) ==
  /\ holder = c
  /\ holder' = Nobody
  /\ UNCHANGED line

Next ==
  \/ \E c \in Clients : Ask(c)
  \/ Grant
  \/ \E c \in Clients : GiveBack(c)

Spec ==
  /\ Init
  /\ [][Next]_vars
  /\ WF_vars(Grant)
  /\ \A c \in Clients : WF_vars(GiveBack(c))

(* The holder is not waiting, and no client is in the line twice. *)
LineInv ==
  /\ holder \notin Waiting
  /\ \A i, j \in 1..Len(line) : line[i] = line[j] => i = j

(* Every waiting client eventually gets the lock. *)
ServedProp == \A c \in Clients : c \in Waiting ~> holder = c
=============================================================================
