------------------------------ MODULE LogRepair ------------------------------
(***************************************************************************)
(* Repairs a replication group whose logs are damaged in different         *)
(* records, so that no member is intact and none can be rebuilt from       *)
(* another.                                                                *)
(*                                                                         *)
(* A damaged record still has its checksum. The member asks the others for *)
(* bytes with that checksum, writes them back, and restarts. It then has   *)
(* exactly the log that it wrote, so to Replication it has merely been     *)
(* down: it forgets no promise and no accepted value. The slot alone would *)
(* not identify the record, because another member may hold a value of     *)
(* another ballot there.                                                   *)
(*                                                                         *)
(* Omitted, and why that is safe:                                          *)
(* - Checksum collisions. A value serves as its own checksum, as in Wal.   *)
(* - Messages. Receive may read any log at any time, which covers loss,    *)
(*   delay, duplication and the archive as a source.                       *)
(* - Ballots and votes. A quarantined member takes no step of Replication, *)
(*   and Retire is the last step of a change in Membership.                *)
(***************************************************************************)
EXTENDS Naturals, FiniteSets

CONSTANTS
  Replicas,
  Records,    \* the number of records in each log
  Deposed,    \* the members whose last record is from a ballot that the others
              \* did not accept
  DamageMax   \* the maximum number of times a record is damaged

VARIABLES
  stored,   \* the current contents of each record of each log
  found,    \* in memory: the bytes received for each damaged record
  mode,     \* "serving", "quarantined", or "retired" (to be rebuilt under a new name)
  damages   \* history variable: the number of records damaged so far

vars == <<stored, found, mode, damages>>

\* A slot's contents: None if it is empty, Garbage if it fails its checksum, or
\* else one of Values.
None == "none"
Garbage == "garbage"
Values == {"chosen", "unchosen"}
Slots == 1..Records

\* The value that member r originally wrote and acknowledged in slot s.
Written(r, s) == IF r \in Deposed /\ s = Records THEN "unchosen" ELSE "chosen"

\* A log in which every slot is empty.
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
\* The slots of r's log that fail their checksum.
Damaged(r) == {s \in Slots : stored[r][s] = Garbage}

\* Member r has found a copy of each of its damaged records.
IsComplete(r) == \A d \in Damaged(r) : found[r][d] # None

\* A record is damaged at rest. The member detects this when it next starts.
Damage(r, s) ==
  /\ damages < DamageMax
  /\ stored[r][s] \in Values
  /\ stored' = [stored EXCEPT ![r][s] = Garbage]
  /\ found' = [found EXCEPT ![r] = Nothing]
  /\ mode' = [mode EXCEPT ![r] = "quarantined"]
  /\ damages' = damages + 1

\* Member r receives p's record for the damaged slot s, and keeps it if the
\* checksum matches.
Receive(r, s, p) ==
  /\ s \in Damaged(r)
  /\ found[r][s] = None
  /\ stored[p][s] # None
  /\ stored[p][s] = Written(r, s)
  /\ found' = [found EXCEPT ![r][s] = stored[p][s]]
  /\ UNCHANGED <<stored, mode, damages>>

\* Member r writes one record back. Patching costs a restart, so r waits until
\* it has found all of them. It may crash between two patches.
Patch(r, s) ==
  /\ stored[r][s] = Garbage
  /\ IsComplete(r)
  /\ stored' = [stored EXCEPT ![r][s] = found[r][s]]
  /\ found' = [found EXCEPT ![r][s] = None]
  /\ UNCHANGED <<mode, damages>>

\* A quarantined member restarts and forgets the copies that it has found. It
\* serves again if no damage remains.
Restart(r) ==
  /\ mode[r] = "quarantined"
  /\ found' = [found EXCEPT ![r] = Nothing]
  /\ mode' = [mode EXCEPT ![r] = IF Damaged(r) = {} THEN "serving" ELSE @]
  /\ UNCHANGED <<stored, damages>>

\* The control plane or an operator removes member r while its repair is still
\* in progress.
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

\* Any step that advances a repair.
Progress ==
  \E r \in Replicas :
    \/ \E s \in Slots : Patch(r, s) \/ \E p \in Replicas : Receive(r, s, p)
    \/ Restart(r) /\ Damaged(r) = {}

\* Assumes that restarts eventually stop interrupting a repair, because each one
\* discards the records found so far.
LiveSpec ==
  Spec /\ WF_vars(Progress) /\ <>[][\A r \in Replicas : Restart(r) => Damaged(r) = {}]_vars

-----------------------------------------------------------------------------
\* A voting member holds exactly the records that it acknowledged.
ExactInv ==
  \A r \in Replicas : mode[r] = "serving" => \A s \in Slots : stored[r][s] = Written(r, s)

\* A delayed repair never restores any data of a retired member.
RetiredInv == \A r \in Replicas : mode[r] = "retired" => stored[r] = Nothing

\* Each damaged record of r is intact on some member.
Repairable(r) == \A s \in Damaged(r) : \E p \in Replicas : stored[p][s] = Written(r, s)

\* No member stays in quarantine if each of its damaged records is intact on
\* some other member.
RepairedProp == []<>(\A r \in Replicas : mode[r] = "quarantined" => ~Repairable(r))
=============================================================================
