----------------------------- MODULE TokenRing -----------------------------
(***************************************************************************)
(* How routers choose the token server of one table. Each router has a     *)
(* ring: the set of servers that it believes the region to have. It asks   *)
(* the first server of its ring that it does not consider silent. The      *)
(* servers are numbers, in the order that the table's hash gives them.     *)
(*                                                                         *)
(* Each server has the list of servers from its own config, and an answer  *)
(* replaces the router's ring with that list. When a server joins or       *)
(* leaves, the configs change one at a time, so rings differ for a while.  *)
(* A server that does not answer is skipped until it answers a probe, for  *)
(* which no client waits.                                                  *)
(*                                                                         *)
(* AgreementProp says that all routers end at the same server. The bound   *)
(* on spending does not depend on that: see TokenFleet.                    *)
(*                                                                         *)
(* Omitted: messages in flight, and the time between two probes. A request *)
(* and its answer are one step, which a cut link or a stopped server turns *)
(* into a timeout.                                                         *)
(***************************************************************************)
EXTENDS Integers, FiniteSets

CONSTANTS
  Routers,    \* the names of the request routers
  Servers,    \* positive integers
  Changing,   \* the server that joins or leaves
  FaultsMax   \* bounds the cuts and changes of a model

ASSUME ServersAssumption == Changing \in Servers /\ Cardinality(Servers) > 1

VARIABLES
  members,  \* the servers in the region's latest config
  listed,   \* [Servers -> SUBSET Servers]: those in each server's own config
  ring,     \* [Routers -> SUBSET Servers]
  silent,   \* [Routers -> SUBSET Servers]: those that the router skips
  cut,      \* the pairs <<router, server>> that cannot reach each other
  faults    \* the number of cuts and changes so far

vars == <<members, listed, ring, silent, cut, faults>>

Configs == {Servers, Servers \ {Changing}}

TypeOK ==
  /\ members \in Configs
  /\ listed \in [Servers -> Configs]
  /\ ring \in [Routers -> Configs]
  /\ silent \in [Routers -> SUBSET Servers]
  /\ cut \subseteq Routers \X Servers
  /\ faults \in 0..FaultsMax

Init ==
  /\ members = Servers
  /\ listed = [s \in Servers |-> Servers]
  /\ ring = [r \in Routers |-> Servers]
  /\ silent = [r \in Routers |-> {}]
  /\ cut = {}
  /\ faults = 0

First(S) == CHOOSE s \in S : \A t \in S : s <= t

\* A server that joins starts with the new config. One that leaves is stopped
\* once it has that config.
Answers(r, s) == s \in listed[s] /\ <<r, s>> \notin cut

ReceiveAnswer(r, s) ==
  /\ ring' = [ring EXCEPT ![r] = listed[s]]
  /\ silent' = [silent EXCEPT ![r] = @ \ {s}]

TimeOut(r, s) ==
  /\ silent' = [silent EXCEPT ![r] = @ \cup {s}]
  /\ UNCHANGED ring

Contact(r, s) ==
  /\ IF Answers(r, s) THEN ReceiveAnswer(r, s) ELSE TimeOut(r, s)
  /\ UNCHANGED <<members, listed, cut, faults>>

-----------------------------------------------------------------------------
\* Router r asks for tokens. A client may be waiting.
Ask(r) ==
  /\ ring[r] \ silent[r] # {}
  /\ Contact(r, First(ring[r] \ silent[r]))

\* Router r tries a silent server again. No client waits, unless all are silent.
Probe(r, s) ==
  /\ s \in ring[r] \cap silent[r]
  /\ Contact(r, s)

\* The operator removes the changing server from the config, or adds it.
Change ==
  /\ faults < FaultsMax
  /\ members' = IF members = Servers THEN Servers \ {Changing} ELSE Servers
  /\ faults' = faults + 1
  /\ UNCHANGED <<listed, ring, silent, cut>>

\* Router r restarts with the latest config. It never has to.
RestartRouter(r) ==
  /\ ring' = [ring EXCEPT ![r] = members]
  /\ silent' = [silent EXCEPT ![r] = {}]
  /\ UNCHANGED <<members, listed, cut, faults>>

\* Server s restarts with the latest config.
Reconfigure(s) ==
  /\ listed[s] # members
  /\ listed' = [listed EXCEPT ![s] = members]
  /\ UNCHANGED <<members, ring, silent, cut, faults>>

Cut(r, s) ==
  /\ faults < FaultsMax
  /\ <<r, s>> \notin cut
  /\ cut' = cut \cup {<<r, s>>}
  /\ faults' = faults + 1
  /\ UNCHANGED <<members, listed, ring, silent>>

Heal(r, s) ==
  /\ <<r, s>> \in cut
  /\ cut' = cut \ {<<r, s>>}
  /\ UNCHANGED <<members, listed, ring, silent, faults>>

Next ==
  \/ \E r \in Routers : Ask(r)
  \/ \E r \in Routers, s \in Servers : Probe(r, s)
  \/ Change
  \/ \E r \in Routers : RestartRouter(r)
  \/ \E s \in Servers : Reconfigure(s)
  \/ \E r \in Routers, s \in Servers : Cut(r, s)
  \/ \E r \in Routers, s \in Servers : Heal(r, s)

Spec == Init /\ [][Next]_vars

\* Routers stay in use, every server gets the new config, and every cut heals.
Fairness ==
  /\ \A r \in Routers : WF_vars(Ask(r))
  /\ \A r \in Routers, s \in Servers : WF_vars(Probe(r, s))
  /\ \A s \in Servers : WF_vars(Reconfigure(s))
  /\ \A r \in Routers, s \in Servers : WF_vars(Heal(r, s))

FairSpec == Spec /\ Fairness

-----------------------------------------------------------------------------
\* In the end every router has the region's ring, and asks its first server.
AgreementProp ==
  <>[](\A r \in Routers : ring[r] = members /\ First(members) \notin silent[r])
=============================================================================
