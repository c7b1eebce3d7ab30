---------------------------- MODULE StrongTable ----------------------------
(***************************************************************************)
(* One item of a table that is strongly consistent across three regions.   *)
(* The item's versions are chosen in sequence, each by an instance of      *)
(* Paxos in which the regions are acceptors and any API endpoint may       *)
(* propose. One promise covers all versions. A region keeps only the last  *)
(* proposal that it accepted, until it learns that this or a later version *)
(* is chosen.                                                              *)
(*                                                                         *)
(* A proposer that finds an undecided version proposes it again. Otherwise *)
(* it derives the next version from the latest one. A strong read queries  *)
(* a quorum, and returns the latest version if that is known to be chosen. *)
(* No step needs all regions and no message has to arrive, so any one      *)
(* region may fail.                                                        *)
(*                                                                         *)
(* Omitted, and why that is safe:                                          *)
(* - Replicas within a region (Replication). Each step is one log entry.   *)
(* - The item's contents. A write is identified by its first ballot.       *)
(* - How a chosen version reaches the regions that lack it. It is          *)
(*   replicated like any other copy of an item.                            *)
(* - The witness, which is simply a region that serves no clients.         *)
(***************************************************************************)
EXTENDS Naturals, FiniteSets

CONSTANTS Regions, Ballots
ASSUME Ballots \subseteq Nat \ {0}

\* The minimal majorities.
Quorums == {Q \in SUBSET Regions : Cardinality(Q) = Cardinality(Regions) \div 2 + 1}

\* A vote consists of a version, the write that creates it, and the ballot in
\* which it was accepted. The special ballot Learned marks a vote that is known
\* to be chosen.
Learned == 0

VARIABLES
  promised,   \* per region: the highest ballot promised
  vote,       \* per region: the latest vote that it has accepted or learned
  promises,   \* phase 1b messages to proposers that have not yet proposed
  proposals,  \* phase 2a messages, at most one per ballot
  accepts     \* phase 2b messages

vars == <<promised, vote, promises, proposals, accepts>>

Init ==
  /\ promised = [r \in Regions |-> 0]
  /\ vote = [r \in Regions |-> [version |-> 0, write |-> 0, ballot |-> Learned]]
  /\ promises = {}
  /\ proposals = {}
  /\ accepts = {}

\* Vote a is more recent than vote b.
IsAbove(a, b) ==
  \/ a.version > b.version
  \/ /\ a.version = b.version /\ b.ballot # Learned
     /\ a.ballot = Learned \/ a.ballot > b.ballot

\* The most recent of a quorum's votes. If they are all the same, it is chosen.
Latest(votes) ==
  LET top == CHOOSE a \in votes : \A b \in votes : ~IsAbove(b, a)
  IN IF votes = {top} THEN [top EXCEPT !.ballot = Learned] ELSE top

\* The proposals that a quorum has accepted.
Chosen ==
  {p \in proposals :
     \E Q \in Quorums : \A r \in Q : [from |-> r, ballot |-> p.ballot] \in accepts}

IsProposed(b) == \E p \in proposals : p.ballot = b

-----------------------------------------------------------------------------
\* Phase 1b. A region promises each ballot only once, so two proposers cannot
\* both get a quorum for it.
Promise(r, b) ==
  /\ b > promised[r] /\ ~IsProposed(b)
  /\ promised' = [promised EXCEPT ![r] = b]
  /\ promises' = promises \cup {[from |-> r, ballot |-> b, vote |-> vote[r]]}
  /\ UNCHANGED <<vote, proposals, accepts>>

\* Phase 2a. With promises from a quorum, the proposer of b proposes the next
\* version if the latest is chosen, and otherwise proposes the latest again.
Propose(b) ==
  \E Q \in Quorums :
    LET received == {m \in promises : m.ballot = b}
        top == Latest({m.vote : m \in {m \in received : m.from \in Q}})
    IN /\ Q \subseteq {m.from : m \in received}
       /\ proposals' = proposals \cup
            {IF top.ballot = Learned
             THEN [version |-> top.version + 1, write |-> b, ballot |-> b]
             ELSE [top EXCEPT !.ballot = b]}
       /\ promises' = promises \ received
       /\ UNCHANGED <<promised, vote, accepts>>

\* Phase 2b. Region r accepts the proposal of ballot b, unless it has promised a
\* higher ballot or its vote is at least as recent.
Accept(r, b) ==
  \E p \in proposals :
    /\ p.ballot = b /\ b >= promised[r]
    /\ IsAbove(p, vote[r])
    /\ promised' = [promised EXCEPT ![r] = b]
    /\ vote' = [vote EXCEPT ![r] = p]
    /\ accepts' = accepts \cup {[from |-> r, ballot |-> b]}
    /\ UNCHANGED <<promises, proposals>>

\* Region r learns of a chosen version from the proposer, a reader or background
\* replication. This never replaces a more recent vote.
Learn(r, b) ==
  \E p \in Chosen :
    LET known == [p EXCEPT !.ballot = Learned]
    IN /\ p.ballot = b /\ IsAbove(known, vote[r])
       /\ vote' = [vote EXCEPT ![r] = known]
       /\ UNCHANGED <<promised, promises, proposals, accepts>>

Next ==
  \/ \E r \in Regions, b \in Ballots : Promise(r, b)
  \/ \E b \in Ballots : Propose(b)
  \/ \E r \in Regions, b \in Ballots : Accept(r, b)
  \/ \E r \in Regions, b \in Ballots : Learn(r, b)

Spec == Init /\ [][Next]_vars

-----------------------------------------------------------------------------
\* At most one write is chosen for each version.
AgreementInv == \A p, q \in Chosen : p.version = q.version => p.write = q.write

\* Every proposed version follows a chosen one, so no write is lost.
ChainInv ==
  \A p \in proposals : p.version = 1 \/ \E q \in Chosen : q.version = p.version - 1

\* Every quorum reveals a version at least as recent as any chosen one, and
\* reports a version as chosen only if it is.
ReadInv ==
  \A Q \in Quorums :
    LET top == Latest({vote[r] : r \in Q})
    IN /\ \A p \in Chosen : p.version <= top.version
       /\ top.ballot = Learned /\ top.version > 0 =>
            \E p \in Chosen : p.version = top.version /\ p.write = top.write
=============================================================================
