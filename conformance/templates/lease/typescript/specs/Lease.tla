------------------------------- MODULE Lease -------------------------------
(***************************************************************************)
(* A lease that expires unless it is released first.  Time is counted in   *)
(* ticks.  Replace this module with your own protocol.                     *)
(***************************************************************************)
EXTENDS Naturals

CONSTANTS
  Clients, \* the clients that may request the lease
  Nobody,  \* the holder of a free lease
  Ttl      \* the number of ticks for which a lease lasts

ASSUME Nobody \notin Clients /\ Ttl > 0

VARIABLES
  holder, \* the client that has the lease, or Nobody
  left    \* ticks until the lease expires

vars == <<holder, left>>

TypeOK ==
  /\ holder \in Clients \cup {Nobody}
  /\ left \in 0..Ttl

Init ==
  /\ holder = Nobody
  /\ left = 0

Acquire(c) ==
  /\ holder = Nobody
  /\ holder' = c
  /\ left' = Ttl

Release(c) ==
  /\ holder = c
  /\ holder' = Nobody
  /\ left' = 0

Tick ==
  /\ left' = IF left > 0 THEN left - 1 ELSE 0
  /\ holder' = IF left' = 0 THEN Nobody ELSE holder

Next ==
  \/ \E c \in Clients : Acquire(c)
  \/ \E c \in Clients : Release(c)
  \/ Tick

Spec == Init /\ [][Next]_vars /\ WF_vars(Tick)

(* A lease is held exactly while it has time left. *)
HeldInv == (holder = Nobody) <=> (left = 0)
=============================================================================
