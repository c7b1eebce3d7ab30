------------------------------- MODULE PaxosCore -------------------------------
(***************************************************************************)
(* The consensus protocol inside Replication.tla: Multi-Paxos in which a   *)
(* new leader inherits one whole log.  Every replica votes and stores the  *)
(* log; only storage replicas lead.  PaxosProof.tla proves the properties  *)
(* below for all values of the constants.                                  *)
(*                                                                         *)
(* A replica's promise and log are what its disk holds, so a write is a    *)
(* step only once it is synced.  Messages are never removed, so they may   *)
(* be delayed, reordered, duplicated or ignored.                           *)
(*                                                                         *)
(* Omitted, and covered only by the finite models on which TLC checks that *)
(* Replication refines this module (PaxosRefinement.tla):                  *)
(* - Unsynced writes, and the rule that replies wait for the fsync.        *)
(* - Entries in messages.  Here a promise or commit names a prefix of a    *)
(*   leader's log, which the receiver reads from `proposed`.  Replication  *)
(*   rebuilds that prefix from its own log and the suffix it was sent.     *)
(*                                                                         *)
(* Omitted altogether: leases, reads, conditions, retries and liveness     *)
(* (Replication.tla), membership changes and log truncation                *)
(* (Membership.tla), and damaged or lost disks (Wal.tla, Doubt.tla).       *)
(***************************************************************************)
EXTENDS Naturals, Sequences

CONSTANTS
  Replica,
  Storage,      \* the replicas that may lead; the others are log replicas
  Quorums,      \* any sets of replicas that intersect, such as the majorities
  Ballot,
  FirstBallot,  \* needs no election, because there is nothing to inherit
  Owner,        \* the only replica that may lead each ballot
  Command,
  MaxLength     \* the maximum length of a log, which keeps models finite

Assumptions ==
  /\ Storage \subseteq Replica
  /\ Quorums \subseteq SUBSET Replica
  /\ Quorums # {}
  /\ \A P, Q \in Quorums : \E r \in Replica : r \in P /\ r \in Q
  /\ Ballot \subseteq Nat
  /\ FirstBallot \in Ballot
  /\ \A b \in Ballot : FirstBallot <= b
  /\ Owner \in [Ballot -> Replica]
  /\ MaxLength \in Nat

ASSUME Assumptions

VARIABLES
  \* On disk.
  promised,    \* promised[r]: r accepts nothing from lower ballots
  logBallot,   \* logBallot[r]: the ballot whose log r holds
  log,
  \* In memory.
  campaigns,   \* the ballots whose owners are collecting promises
  learned,     \* learned[r]: the commands that r knows to be chosen
  \* Messages sent so far.
  promises,
  proposed,    \* proposed[b]: the log of the leader of b
  barrier,     \* barrier[b]: the slot of the first entry that this leader added
               \* itself, or 0
  accepted,    \* accepted[r][b]: how much of that log r has acknowledged
  committed,   \* committed[b]: how much of that log the leader has declared chosen
  \* History, which no guard reads.
  chosen       \* the longest log that any leader has declared chosen

promiseVars == <<promised, promises>>
logVars == <<logBallot, log, accepted>>
leaderVars == <<proposed, barrier>>
commitVars == <<committed, chosen>>
vars == <<promiseVars, logVars, leaderVars, commitVars, campaigns, learned>>

Slot == 1 .. MaxLength
Length == 0 .. MaxLength

\* Stored ballots are typed as Nat for the solver's sake: see PaxosProof.
TypeOK ==
  /\ promised \in [Replica -> Nat]
  /\ logBallot \in [Replica -> Nat]
  /\ log \in [Replica -> Seq(Command)]
  /\ campaigns \subseteq Ballot
  /\ learned \in [Replica -> Seq(Command)]
  /\ promises \subseteq [from : Replica, bal : Ballot, logBallot : Nat,
                         length : Length]
  /\ proposed \in [Ballot -> Seq(Command)]
  /\ barrier \in [Ballot -> Length]
  /\ accepted \in [Replica -> [Ballot -> Length]]
  /\ committed \in [Ballot -> Length]
  /\ chosen \in Seq(Command)

Init ==
  /\ promised = [r \in Replica |-> FirstBallot]
  /\ logBallot = [r \in Replica |-> FirstBallot]
  /\ log = [r \in Replica |-> <<>>]
  /\ campaigns = {}
  /\ learned = [r \in Replica |-> <<>>]
  /\ promises = {}
  /\ proposed = [b \in Ballot |-> <<>>]
  /\ barrier = [b \in Ballot |-> 0]
  /\ accepted = [r \in Replica |-> [b \in Ballot |-> 0]]
  /\ committed = [b \in Ballot |-> 0]
  /\ chosen = <<>>

Elected(b) == b = FirstBallot \/ barrier[b] > 0
Prefix(b, n) == SubSeq(proposed[b], 1, n)
OtherCampaigns(r) == {b \in campaigns : Owner[b] # r}

\* A replica may hold n entries of b only if they include the barrier.
Joined(b, n) ==
  b \in Ballot /\ Elected(b) /\ n \in barrier[b] .. Len(proposed[b])

\* Promise p reports a more recent log than q.
Better(p, q) ==
  \/ p.logBallot > q.logBallot
  \/ p.logBallot = q.logBallot /\ p.length > q.length

--------------------------------------------------------------------------------
\* Phase 1.  An owner can campaign only as it first promises its ballot, so the
\* ballot is won at most once, even across crashes.
Promise(r, b, asCandidate) ==
  /\ b > promised[r]
  /\ asCandidate => r \in Storage /\ Owner[b] = r
  /\ promised' = [promised EXCEPT ![r] = b]
  /\ promises' = promises \cup {[from |-> r, bal |-> b,
                                 logBallot |-> logBallot[r],
                                 length |-> Len(log[r])]}
  /\ campaigns' = OtherCampaigns(r) \cup (IF asCandidate THEN {b} ELSE {})
  /\ UNCHANGED <<logVars, leaderVars, commitVars, learned>>

\* A candidate inherits the best log of a quorum, possibly a log replica's, and
\* appends its barrier.  It then stores that log by Join, like any replica.
Lead(b, cmd) ==
  /\ b \in campaigns
  /\ \E best \in promises, Q \in Quorums :
       /\ best.bal = b
       /\ Joined(best.logBallot, best.length)  \* always true, by JoinedPromises
       /\ best.length < MaxLength
       /\ \A q \in Q : \E p \in promises :
            p.from = q /\ p.bal = b /\ ~Better(p, best)
       /\ proposed' = [proposed EXCEPT ![b] =
                         Append(Prefix(best.logBallot, best.length), cmd)]
       /\ barrier' = [barrier EXCEPT ![b] = best.length + 1]
  /\ campaigns' = campaigns \ {b}
  /\ UNCHANGED <<promiseVars, logVars, commitVars, learned>>

\* Phase 2.  Even a deposed leader may propose.
Propose(b, cmd) ==
  /\ Elected(b)
  /\ Len(proposed[b]) < MaxLength
  /\ proposed' = [proposed EXCEPT ![b] = Append(@, cmd)]
  /\ UNCHANGED <<promiseVars, logVars, commitVars, barrier, campaigns, learned>>

Store(r, b, entries) ==
  /\ promised[r] = b
  /\ logBallot' = [logBallot EXCEPT ![r] = b]
  /\ log' = [log EXCEPT ![r] = entries]
  /\ accepted' = [accepted EXCEPT ![r][b] = Len(entries)]
  /\ UNCHANGED <<promiseVars, leaderVars, commitVars, campaigns, learned>>

\* A replica replaces its log in one write.  A log that ended before the barrier
\* could lack chosen entries and yet win the next election.
Join(r, b, n) ==
  /\ logBallot[r] < b
  /\ n \in barrier[b] .. Len(proposed[b])
  /\ Store(r, b, Prefix(b, n))

\* A replica that has joined a ballot accepts its further entries in order.
Accept(r, b) ==
  /\ logBallot[r] = b
  /\ Len(log[r]) < Len(proposed[b])
  /\ Store(r, b, Append(log[r], proposed[b][Len(log[r]) + 1]))

\* The leader commits what a quorum has acknowledged in its own ballot.
Commit(b, n) ==
  /\ n \in committed[b] + 1 .. Len(proposed[b])
  /\ \E Q \in Quorums : \A q \in Q : accepted[q][b] >= n
  /\ committed' = [committed EXCEPT ![b] = n]
  /\ learned' = [learned EXCEPT ![Owner[b]] = Prefix(b, n)]
  /\ chosen' = IF n > Len(chosen) THEN Prefix(b, n) ELSE chosen
  /\ UNCHANGED <<promiseVars, logVars, leaderVars, campaigns>>

\* A leader announces its commit index, which may date from an earlier ballot.
Learn(r, b, n) ==
  /\ n <= Len(proposed[b])
  /\ \E a \in Ballot : a <= b /\ n <= committed[a]
  /\ learned' = [learned EXCEPT ![r] = Prefix(b, n)]
  /\ UNCHANGED <<promiseVars, logVars, leaderVars, commitVars, campaigns>>

\* A replica crashes or abandons its campaign.  It keeps its disk and any prefix
\* of what it learned.
Forget(r, n) ==
  /\ n <= Len(learned[r])
  /\ learned' = [learned EXCEPT ![r] = SubSeq(@, 1, n)]
  /\ campaigns' = OtherCampaigns(r)
  /\ UNCHANGED <<promiseVars, logVars, leaderVars, commitVars>>

Next ==
  \/ \E r \in Replica, b \in Ballot, c \in BOOLEAN : Promise(r, b, c)
  \/ \E b \in Ballot, cmd \in Command : Lead(b, cmd)
  \/ \E b \in Ballot, cmd \in Command : Propose(b, cmd)
  \/ \E r \in Replica, b \in Ballot, n \in Slot : Join(r, b, n)
  \/ \E r \in Replica, b \in Ballot : Accept(r, b)
  \/ \E b \in Ballot, n \in Slot : Commit(b, n)
  \/ \E r \in Replica, b \in Ballot, n \in Slot : Learn(r, b, n)
  \/ \E r \in Replica, n \in Length : Forget(r, n)

Spec == Init /\ [][Next]_vars

--------------------------------------------------------------------------------
(* Properties *)

SameUpTo(n, s, t) ==
  \A i \in 1 .. n : i <= Len(s) /\ i <= Len(t) /\ s[i] = t[i]
IsPrefix(s, t) == SameUpTo(Len(s), s, t)

\* All replicas learn prefixes of one log, which only grows.
AgreementInv == \A r \in Replica : IsPrefix(learned[r], chosen)
AppendOnlyProp == [][IsPrefix(chosen, chosen')]_vars

\* That log is always on the disks of a quorum.
DurableInv == \E Q \in Quorums : \A q \in Q : IsPrefix(chosen, log[q])

\* The leader of b was elected with slot i of ballot a in its log.
Inherits(b, a, i) ==
  i < barrier[b] /\ i <= Len(proposed[a]) /\ proposed[b][i] = proposed[a][i]

\* Every later leader inherits the entries that a leader has committed.
LeaderCompleteInv ==
  \A a, b \in Ballot, i \in Slot :
    a < b /\ Elected(b) /\ i <= committed[a] => Inherits(b, a, i)
================================================================================
