---------------------------- MODULE PaxosRefinement ----------------------------
(***************************************************************************)
(* Replication refines PaxosCore.  TLC checks this on finite models; it is *)
(* not proved.                                                             *)
(*                                                                         *)
(* The mapping needs two kinds of auxiliary variables, neither of which    *)
(* disables a step of Replication.  History variables retain what          *)
(* Replication discards with old messages and leaders.  A stuttering       *)
(* variable splits a step that is several steps of the core: an fsync of   *)
(* several writes, or a proposal that the leader stores at once.           *)
(***************************************************************************)
EXTENDS Replication

VARIABLES
  promises, proposed, barriers, accepted, committed,  \* as in PaxosCore
  lag  \* lag[r]: the intermediate disk states of r that the core must still
       \* step through before it reaches Durable(r)

auxiliaryVars == <<promises, proposed, barriers, accepted, committed, lag>>

Disk(r) == IF lag[r] = <<>> THEN Durable(r) ELSE Head(lag[r])

\* Without an initial leader, the first ballot is 0 and proposes nothing.
FirstBallot == IF Leader = None THEN 0 ELSE Min(Ballot)
CoreBallot == Ballot \cup {FirstBallot}
CoreOwner == [b \in CoreBallot |-> Owner[IF b = 0 THEN Min(Ballot) ELSE b]]
Majorities == {Q \in SUBSET Replica : IsQuorum(Q, Replica)}
LongestLog == Cardinality(Call) + Cardinality(Ballot)

Core == INSTANCE PaxosCore WITH
  Quorums <- Majorities,
  Ballot <- CoreBallot,
  Owner <- CoreOwner,
  Command <- Call \cup {Noop},
  MaxLength <- LongestLog,
  promised <- [r \in Replica |-> Disk(r).promised],
  logBallot <- [r \in Replica |-> Disk(r).logBallot],
  log <- [r \in Replica |-> Disk(r).log],
  campaigns <- {b \in Ballot : /\ phase[Owner[b]] = "candidate"
                               /\ ballot[Owner[b]] = b
                               /\ Disk(Owner[b]).promised = b},
  learned <- [r \in Replica |-> SubSeq(log[r], 1, commit[r])],
  barrier <- barriers,
  chosen <- lin

\* TLC does not check the assumptions of an instantiated module.
ASSUME Core!Assumptions

--------------------------------------------------------------------------------
Leads(b) == phase[CoreOwner[b]] = "leader" /\ ballot[CoreOwner[b]] = b

RecordLeaders ==
  /\ proposed' = [b \in CoreBallot |->
                    IF Leads(b)' THEN log'[Owner[b]] ELSE proposed[b]]
  /\ barriers' = [b \in CoreBallot |->
                    IF Leads(b)' THEN barrier'[Owner[b]] ELSE barriers[b]]
  /\ committed' = [b \in CoreBallot |->
                     IF Leads(b) /\ commit'[Owner[b]] > commit[Owner[b]]
                     THEN commit'[Owner[b]] ELSE committed[b]]

\* Replies are recorded from the disks, not from msgs.  A leader that acts on a
\* reply sent before its fsync therefore takes a step that the core forbids.
RecordDisks ==
  /\ promises' = promises \cup
       {[from |-> r, bal |-> Disk(r)'.promised,
         logBallot |-> Disk(r).logBallot, length |-> Len(Disk(r).log)] :
          r \in {q \in Replica : Disk(q)'.promised # Disk(q).promised}}
  /\ accepted' = [r \in Replica |->
                    LET disk == Disk(r)'
                    IN  [accepted[r] EXCEPT ![disk.logBallot] = Len(disk.log)]]

\* The disk images of r between the core steps that make up this step.
Intermediate(r) ==
  IF Durable(r)' = Durable(r) THEN <<>>
  ELSE IF proposed' # proposed THEN <<Durable(r)>>
  ELSE [i \in 1 .. Len(unsynced[r]) - Len(unsynced'[r]) - 1 |->
          unsynced[r][i + 1].was]

Step ==
  /\ \A r \in Replica : lag[r] = <<>>
  /\ Next
  /\ RecordLeaders
  /\ lag' = [r \in Replica |-> Intermediate(r)]
  /\ RecordDisks

Stutter(r) ==
  /\ lag[r] # <<>>
  /\ lag' = [lag EXCEPT ![r] = Tail(@)]
  /\ UNCHANGED <<vars, proposed, barriers, committed>>
  /\ RecordDisks

AugmentedInit ==
  /\ Init
  /\ promises = {}
  /\ proposed = [b \in CoreBallot |-> <<>>]
  /\ barriers = [b \in CoreBallot |-> 0]
  /\ accepted = [r \in Replica |-> [b \in CoreBallot |-> 0]]
  /\ committed = [b \in CoreBallot |-> 0]
  /\ lag = [r \in Replica |-> <<>>]

AugmentedNext == Step \/ \E r \in Replica : Stutter(r)
AugmentedSpec == AugmentedInit /\ [][AugmentedNext]_<<vars, auxiliaryVars>>

PaxosCoreSpec == Core!Spec
================================================================================
