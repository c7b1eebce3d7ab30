------------------------------ MODULE MemberStep ------------------------------
(***************************************************************************)
(* Checks a single step of one running replica against Membership.         *)
(*                                                                         *)
(* The other members are represented only by their names. Anything that an *)
(* action reads about them comes from a message or from the recorded step. *)
(* To keep states small, slots are renumbered from the first that the step *)
(* depends on, and ballots are renumbered by their order among those that  *)
(* the step involves. Agreement between replicas is not checked here. It   *)
(* follows from the spec's invariants.                                     *)
(*                                                                         *)
(* `msgs` holds the message received, the messages sent, and the disk      *)
(* writes that await an fsync, as in RecordedMembership. Of those writes   *)
(* it holds only the oldest and the one that this step makes.              *)
(***************************************************************************)
EXTENDS RecordedMembership

VARIABLE claim \* the action that the code claims to have taken, and its arguments

\* The replica whose step is checked.
Me == "r"
Names == {Me, "a", "b", "c", "d"}

\* Ballots are renumbered so that the even ones belong to this replica.
BallotsByNumber == {b \in Rounds .. 10 * Rounds : b % Rounds # 0}
OwnersByNumber == [b \in Ballot |-> IF b % 2 = 0 THEN Me ELSE "a"]

\* Every command is encoded as a set: {"noop"}, {"call"}, or, for a membership
\* change, the new members plus a tag from Epochal for the epoch that it ends.
Nothing == {"noop"}
OneCall == {{"call"}}
Epochal == {"in1", "in2", "in3"}
Changes ==
  {next \cup {e} : next \in (SUBSET Names) \ {{}}, e \in Epochal}
PlanOfChange ==
  [p \in Changes |->
     [epoch |-> CASE "in1" \in p -> 1 [] "in2" \in p -> 2 [] OTHER -> 3,
      members |-> p \cap Names]]

DurableImage(r) ==
  [promised |-> promised[r], logBallot |-> logBallot[r], log |-> log[r]]

\* Replaces Send. It is SendWhenDurable for the case in which only Me writes.
SendMine(sent) ==
  LET waiting == {m \in sent : m.type \in Telling}
      write == [type |-> "write", of |-> Me, was |-> Image(Me),
                send |-> waiting, number |-> 1 + Cardinality(Writes(Me))]
  IN  IF Image(Me)' = Image(Me)
      THEN /\ \A m \in waiting : m.type # "prepare" => Writes(Me) = {}
           /\ msgs' = msgs \cup sent
      ELSE msgs' = msgs \cup (sent \ waiting) \cup {write}

\* A retransmission may contain only messages that match the current state of
\* the candidate or leader.
SendAgain(r) ==
  /\ phase[r] # "follower"
  /\ Durable(r).promised >= ballot[r]
  /\ \A m \in msgs' \ msgs :
       \/ m = [type |-> "prepare", bal |-> ballot[r], commit |-> commit[r]]
       \/ m = [type |-> "commit", bal |-> ballot[r], slot |-> commit[r]]
       \/ /\ m.type = "accept"
          /\ m.slot \in DOMAIN log[r]
          /\ m = [type |-> "accept", bal |-> ballot[r], slot |-> m.slot,
                  cmd |-> log[r][m.slot]]
  /\ msgs \subseteq msgs'
  /\ UNCHANGED <<environmentVars, lin, configVars, keptVars, acceptorVars,
                 leaderVars, commit, grants>>

\* {Me} for the action that the code claims, and otherwise {}, which disables
\* the other disjuncts of MemberNext.
By(action) == IF claim.action = action THEN {Me} ELSE {}

MemberNext ==
  \/ \E r \in By("Put"), c \in Call : Put(r, c)
  \/ \E r \in By("Accept") : Accept(r)
  \/ \E r \in By("ReceiveAccepted") : ReceiveAccepted(r)
  \/ \E r \in By("Persisted") : Persisted(r, 1)
  \/ \E r \in By("Commit") : Commit(r)
  \/ \E r \in By("LearnCommit") : LearnCommit(r)
  \/ \E r \in By("Renew") : Renew(r)
  \/ \E r \in By("Grant") : Grant(r)
  \/ \E r \in By("ReceiveGrant") : ReceiveGrant(r)
  \/ \E r \in By("StrongRead") : StrongRead(r)
  \/ \E r \in By("Resend") : SendAgain(r)
  \/ \E r \in By("StartElection"), b \in {claim.bal} : StartElection(r, b)
  \/ \E r \in By("Promise") : Promise(r)
  \/ \E r \in By("ReceivePromise") : ReceivePromise(r)
  \/ \E r \in By("Join") : Join(r)
  \/ \E r \in By("Relinquish") : Relinquish(r)
  \/ \E r \in By("ReceiveRelinquish"), b \in {claim.bal} : ReceiveRelinquish(r, b)
  \/ \E r \in By("Reconfigure"), p \in {claim.plan} : Reconfigure(r, p)
  \/ \E r \in By("Announce"), n \in {claim.start} : Announce(r, n)
  \/ \E r \in By("Install") : Install(r)
  \/ \E r \in By("Truncate") : Truncate(r)
  \/ \E r \in By("Copy") : Copy(r, "a")
  \/ \E r \in By("Restart") : Restart(r)

MemberSpec == NobodyLeads /\ [][MemberNext]_<<vars, claim>>
===============================================================================
