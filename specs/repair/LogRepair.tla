------------------------------ MODULE LogRepair ------------------------------
(***************************************************************************)
(* Repairs the logs of a group that are damaged in different records, so   *)
(* that no member is whole and none can be rebuilt from another.           *)
(*                                                                         *)
(* A damaged record still has its checksum.  The member asks the others    *)
(* for bytes with that checksum, writes them back, and restarts.  It then  *)
(* has exactly the log that it wrote, so to Replication it has merely been *)
(* down: it forgets no promise and no accepted value.  The slot alone      *)
(* would not identify the record, because another member may hold a value  *)
(* of another ballot there.                                                *)
(*                                                                         *)
(* Left out, and why that is safe:                                         *)
(*  - Checksum collisions: a value stands for its own checksum, as in Wal. *)
(*  - Messages: Receive takes whatever any log holds at any time, so it    *)
(*    covers loss, delay, duplication and the archive as a source.         *)
(*  - Ballots and votes: a quarantined member takes no step of             *)
(*    Replication, and Retire is the last step of a change in Membership.  *)
(***************************************************************************)
EXTENDS Naturals, FiniteSets

CONSTANTS
  Replicas,
  Records,    \* the records of each log
  Deposed,    \* the members whose last record is of a ballot that the others did not accept
  DamageMax   \* how often a disk damages a record

VARIABLES
  stored,   \* what each record of each log holds now
  found,    \* in memory: the bytes that were received for a damaged record
  mode,     \* "serving", "quarantined", or "retired" to be rebuilt under another name
  damages   \* auxiliary: damages so far

vars == <<stored, found, mode, damages>>

None == "none"
Garbage == "garbage"
Values == {"chosen", "unchosen"}
Slots == 1..Records

(* What the member wrote and acknowledged. *)
Written(r, s) == IF r \in Deposed /\ s = Records THEN "unchosen" ELSE "chosen"

Nothing == [s \in Slots |-> None]

TypeOK ==
  /\ stored \in [Replicas -> [Slots -> Values \cup {Garbage, None}]]
  /\ found \in [Replicas -> [Slots -> Values \cup {Garbage, None}]]
  /\ mode \in [Replicas -> {"serving", "quarantined", "retired"}]
  /\ damages \in 0..DamageMax

Init ==
  /\ stored = [r \in Replicas |-> [s \in Slots |-> Written(r, s)]]
  /\ found = [r \in Replicas |-> Nothing]
  /\ mode = [r \in Replicas |-> "serving"]
  /\ damages = 0

-----------------------------------------------------------------------------
Damaged(r) == {s \in Slots : stored[r][s] = Garbage}

(* A copy of every damaged record was found. *)
IsComplete(r) == \A d \in Damaged(r) : found[r][d] # None

(* A record is damaged at rest, and the next start finds it. *)
Damage(r, s) ==
  /\ damages < DamageMax
  /\ stored[r][s] \in Values
  /\ stored' = [stored EXCEPT ![r][s] = Garbage]
  /\ found' = [found EXCEPT ![r] = Nothing]
  /\ mode' = [mode EXCEPT ![r] = "quarantined"]
  /\ damages' = damages + 1

(* r receives what p holds in the place of a damaged record. *)
Receive(r, s, p) ==
  /\ s \in Damaged(r)
  /\ found[r][s] = None
  /\ stored[p][s] # None
  /\ stored[p][s] = Written(r, s)
  /\ found' = [found EXCEPT ![r][s] = stored[p][s]]
  /\ UNCHANGED <<stored, mode, damages>>

(* One record is written back.  That costs a restart, so it waits until all *)
(* were found.  A crash may come between two of them.                       *)
Patch(r, s) ==
  /\ stored[r][s] = Garbage
  /\ IsComplete(r)
  /\ stored' = [stored EXCEPT ![r][s] = found[r][s]]
  /\ found' = [found EXCEPT ![r][s] = None]
  /\ UNCHANGED <<mode, damages>>

Restart(r) ==
  /\ mode[r] = "quarantined"
  /\ found' = [found EXCEPT ![r] = Nothing]
  /\ mode' = [mode EXCEPT ![r] = IF Damaged(r) = {} THEN "serving" ELSE @]
  /\ UNCHANGED <<stored, damages>>

(* The healer or an operator gives the member up while its repair is under way. *)
Retire(r) ==
  /\ mode[r] = "quarantined"
  /\ \A q \in Replicas : mode[q] # "retired"
  /\ stored' = [stored EXCEPT ![r] = Nothing]
  /\ mode' = [mode EXCEPT ![r] = "retired"]
  /\ UNCHANGED <<found, damages>>

Next ==
  \/ \E r \in Replicas, s \in Slots : Damage(r, s)
  \/ \E r \in Replicas, s \in Slots, p \in Replicas : Receive(r, s, p)
  \/ \E r \in Replicas, s \in Slots : Patch(r, s)
  \/ \E r \in Replicas : Restart(r)
  \/ \E r \in Replicas : Retire(r)

Spec == Init /\ [][Next]_vars

Progress ==
  \E r \in Replicas :
    \/ \E s \in Slots : Patch(r, s) \/ \E p \in Replicas : Receive(r, s, p)
    \/ Restart(r) /\ Damaged(r) = {}

(* Restarts that discard what was found do not recur forever. *)
LiveSpec ==
  Spec /\ WF_vars(Progress) /\ <>[][\A r \in Replicas : Restart(r) => Damaged(r) = {}]_vars

-----------------------------------------------------------------------------
(* A member that votes has everything it acknowledged, and nothing else. *)
ExactInv ==
  \A r \in Replicas : mode[r] = "serving" => \A s \in Slots : stored[r][s] = Written(r, s)

(* A late repair does not bring back any part of a member that was given up. *)
RetiredInv == \A r \in Replicas : mode[r] = "retired" => stored[r] = Nothing

Repairable(r) == \A s \in Damaged(r) : \E p \in Replicas : stored[p][s] = Written(r, s)

(* No member stays in quarantine while each of its damaged records is whole somewhere. *)
RepairedProp == []<>(\A r \in Replicas : mode[r] = "quarantined" => ~Repairable(r))
=============================================================================
