------------------------------ MODULE MemberStep ------------------------------
(***************************************************************************)
(* One step of one replica, as it is taken, held to Membership.  Its other *)
(* members are there by name alone: what an action reads of them has       *)
(* come with a message, or with the step.  Slots are counted from where    *)
(* the step begins to matter, ballots by their order among those that it   *)
(* is about.  That the replicas agree is for the invariants to tell.       *)
(*                                                                         *)
(* Messages are the one that was received, what was sent, and the writes   *)
(* on their way to the disk, as RecordedMembership has them: the oldest,   *)
(* and the one that the step makes.                                        *)
(***************************************************************************)
EXTENDS RecordedMembership

VARIABLE claim \* what the code says it did: the action, and its arguments

Me == "r"
Names == {Me, "a", "b", "c", "d"}

\* Whoever leads under an even ballot is the replica itself.
BallotsByNumber == {b \in Rounds .. 10 * Rounds : b % Rounds # 0}
OwnersByNumber == [b \in Ballot |-> IF b % 2 = 0 THEN Me ELSE "a"]

\* A command is a set: of one word, or of the next members with their epoch.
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

\* As SendWhenDurable, for the one replica that writes.
SendMine(sent) ==
  LET waiting == {m \in sent : m.type \in Telling}
      write == [type |-> "write", of |-> Me, was |-> Image(Me),
                send |-> waiting, number |-> 1 + Cardinality(Writes(Me))]
  IN  IF Image(Me)' = Image(Me)
      THEN /\ \A m \in waiting : m.type # "prepare" => Writes(Me) = {}
           /\ msgs' = msgs \cup sent
      ELSE msgs' = msgs \cup (sent \ waiting) \cup {write}

\* What is sent again is what a candidate or leader may say.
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
