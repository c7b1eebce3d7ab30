---------------------------- MODULE ReplicationStep ----------------------------
(***************************************************************************)
(* Checks a single step of one running replica against Replication, within *)
(* the replica's epoch. This mainly covers what Membership omits: client   *)
(* calls with their conditions and replies, writes that await an fsync,    *)
(* and relinquished ballots.                                               *)
(*                                                                         *)
(* States are abstracted as in MemberStep. The other members are           *)
(* represented only by their names, slots are renumbered from the first    *)
(* that the step depends on, and ballots are renumbered by their order.    *)
(* There are two keys: "k" is the key of the call being checked, and "o"   *)
(* stands for all others. "k0" is the write whose value a condition        *)
(* expects.                                                                *)
(***************************************************************************)
EXTENDS RecordedReplication, TLC

VARIABLES
  claim,    \* the action that the code claims to have taken, and its arguments
  members   \* the members of the replica's epoch

\* The replica whose step is checked.
Me == "r"
Names == {Me, "a", "b", "c", "d"}

\* Ballots are renumbered so that the even ones belong to this replica.
BallotsByNumber == 1 .. 999
OwnersByNumber == [b \in Ballot |-> IF b % 2 = 0 THEN Me ELSE "a"]

\* Names for calls. OfKey and Others are writes in the log, to "k" and to other
\* keys. "cas" expects the value of "k0", and "first" expects "k" to be absent.
NamesMax == 500
OfKey == {"k" \o ToString(n) : n \in 0 .. NamesMax}
Others == {"o" \o ToString(n) : n \in 1 .. NamesMax}
Writes == OfKey \cup Others \cup {"put", "cas", "first"}
Calls == Writes \cup {"read", "eventual"}
Operations ==
  [c \in Calls |->
     [kind |-> CASE c \in {"cas", "first"} -> "cas"
                 [] c \in {"read", "eventual"} -> c
                 [] OTHER -> "put",
      key |-> IF c \in Others THEN "o" ELSE "k",
      expected |-> IF c = "cas" THEN "k0" ELSE None]]

\* Replaces IsQuorum, so that quorums are majorities of the epoch's members.
QuorumOfMembers(S, all) == 2 * Cardinality(S \cap members) > Cardinality(members)

\* Replaces Useful, so that no message is dropped during the step.
Anything(m) == TRUE

\* A retransmission may contain only messages that match the current state of
\* the candidate or leader.
SendAgain(r) ==
  /\ phase[r] # "follower"
  /\ Durable(r).promised >= ballot[r]
  /\ msgs \subseteq msgs'
  /\ \A m \in msgs' \ msgs :
       \/ m = [type |-> "prepare", bal |-> ballot[r], commit |-> commit[r]]
       \/ m = [type |-> "commit", bal |-> ballot[r], slot |-> commit[r]]
       \/ /\ m.type = "accept"
          /\ m.slot \in DOMAIN log[r]
          /\ m = [type |-> "accept", bal |-> ballot[r], slot |-> m.slot,
                  cmd |-> log[r][m.slot]]
  /\ UNCHANGED <<leaderVars, acceptorVars, clientVars, environmentVars, commit,
                 grants, relinquished>>

\* {Me} for the action that the code claims, and otherwise {}, which disables
\* the other disjuncts of the next-state relation, Taking.
By(action) == IF claim.action = action THEN {Me} ELSE {}

Taking ==
  \/ \E r \in By("StartElection"), b \in {claim.bal} : StartElection(r, b)
  \/ \E r \in By("Promise") : Promise(r)
  \/ \E r \in By("ReceivePromise") : ReceivePromise(r)
  \/ \E r \in By("Join") : Join(r)
  \/ \E r \in By("Accept") : Accept(r)
  \/ \E r \in By("ReceiveAccepted") : ReceiveAccepted(r)
  \/ \E r \in By("Commit") : Commit(r)
  \/ \E r \in By("LearnCommit") : LearnCommit(r)
  \/ \E r \in By("Resend") : SendAgain(r)
  \/ \E r \in By("Persisted") : Persisted(r)
  \/ \E r \in By("Renew") : Renew(r)
  \/ \E r \in By("Grant") : Grant(r)
  \/ \E r \in By("ReceiveGrant") : ReceiveGrant(r)
  \/ \E r \in By("Relinquish") : Relinquish(r)
  \/ \E r \in By("ReceiveRelinquish") : ReceiveRelinquish(r)
  \/ \E r \in By("Put"), c \in {claim.call} : Put(r, c)
  \/ \E r \in By("Recognize"), c \in {claim.call} : Recognize(r, c)
  \/ \E r \in By("Reply"), c \in {claim.call} : Reply(r, c)
  \/ \E r \in By("StrongRead"), c \in {claim.call} : StrongRead(r, c)
  \/ \E r \in By("EventualRead"), c \in {claim.call} : EventualRead(r, c)

StepSpec == Init /\ [][Taking]_<<vars, claim, members>>
================================================================================
