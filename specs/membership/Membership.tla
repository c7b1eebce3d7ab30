------------------------------ MODULE Membership ------------------------------
(***************************************************************************)
(* Reconfiguration of a replication group. A failed replica is replaced    *)
(* within seconds by a log replica, which holds only the log, and later by *)
(* a storage replica, which also holds the items. Sources: the ATC'22      *)
(* paper on DynamoDB, section 5; and Lamport, Malkhi and Zhou, "Stoppable  *)
(* Paxos", for the stop sign.                                              *)
(*                                                                         *)
(* Epochs. An epoch is a period of fixed membership. A membership change   *)
(* is a log entry, chosen by the old members, and is the last entry of     *)
(* their epoch: a stop sign, after which nothing is proposed. A replica    *)
(* that learns that the stop sign is chosen enters the next epoch in the   *)
(* same durable step. It then holds the whole chosen log and has promised  *)
(* the lowest ballot of the new epoch, so it ignores the old epoch. A new  *)
(* member enters by copying that log from a replica that has already       *)
(* entered.                                                                *)
(*                                                                         *)
(* Elections. Within an epoch, the group runs Multi-Paxos. A new leader    *)
(* inherits the most up-to-date log of a quorum whole, and appends a no-op *)
(* called its barrier. A member "joins" the leader's ballot by adopting    *)
(* that log. A leader "serves" when it may answer reads from its local     *)
(* state, which needs a committed barrier and a lease granted by a quorum. *)
(*                                                                         *)
(* Leases. No leader serves in an epoch whose stop sign is chosen, so the  *)
(* next epoch has no old lease to wait for. Only a serving leader proposes *)
(* a stop sign, and it has already waited for all older leases. From then  *)
(* on it stops serving, and so does any leader that inherits the stop      *)
(* sign. Replicas therefore discard their grants on entering an epoch, and *)
(* an inherited stop sign is committed without waiting.                    *)
(*                                                                         *)
(* Zones. Quorums count members, not zones. A committed write is           *)
(* nevertheless durable in two zones, because no single zone holds a       *)
(* quorum, and the leader refuses any change after which one would. The    *)
(* alternative is to make Commit wait for two zones. That would let a log  *)
(* replica share a zone with another of three members, and the group would *)
(* stall if that zone, or the only member outside it, failed. A group that *)
(* starts with a quorum in one zone may change freely, and the guarantee   *)
(* applies from its first configuration in which no zone holds a quorum.   *)
(*                                                                         *)
(* Truncation. The variable `log` always holds the whole log, and `first`  *)
(* records how many leading slots a replica has dropped. No message        *)
(* carries an entry that its sender has dropped. Dropped entries survive   *)
(* in the archive (Wal.tla checks that for a single log) and in the items  *)
(* of the storage replicas. A member drops only slots that every member of *)
(* its epoch has durably recorded as committed (`kept`), so no member      *)
(* needs an entry that another has dropped. In the implementation, members *)
(* report `kept` to the leader, which broadcasts the minimum. That delay   *)
(* is omitted because `kept` only grows, so a stale value is a safe lower  *)
(* bound. A replica that is not yet in any epoch copies the remaining log  *)
(* of another replica and, unless it is a log replica, the items that      *)
(* precede it. A removed replica never returns under the same name.        *)
(*                                                                         *)
(* This module is separate from Replication, where membership is a         *)
(* constant, but has the same actions within an epoch and the same         *)
(* network: a set of messages, each received any number of times or never. *)
(*                                                                         *)
(* Omitted:                                                                *)
(* - Client replies, read results and conditions (Replication). Clients    *)
(*   see only what a serving leader knows, and this module checks serving. *)
(* - Relinquishing and clock drift, which concern a single epoch.          *)
(* - Fsync as a separate step. Writes are durable at once. Replication     *)
(*   checks that replies wait for the fsync, and how much of a commit      *)
(*   index may survive a crash.                                            *)
(* - Retransmission, because this network keeps every message available.   *)
(* - The choice of a change. Any leader may try any plan at any time.      *)
(* - The bytes that are archived and copied (Wal.tla, Scrub.tla).          *)
(*                                                                         *)
(* Refines Consensus across all epochs (as ConsensusBar).                  *)
(***************************************************************************)
EXTENDS Naturals, Sequences, FiniteSets, Quorum

CONSTANTS
  Replica,     \* every replica that is ever a member
  Storage,     \* the replicas that apply the log and may lead; the others are
               \* log replicas
  Zone,        \* [Replica -> zones]: the replicas of a zone may fail together
  First,       \* the members of the first epoch
  Ballot,      \* numbers of the form epoch * Rounds + round; the code uses
               \* (epoch, round, replica)
  Rounds,      \* a number greater than any round within an epoch
  Owner,       \* [Ballot -> Replica]: the only replica that may lead a ballot
  Leader,      \* the initial leader, which holds the lowest ballot
  Call,        \* the client writes, each of which is made at most once
  Plan,        \* [name -> [epoch, members]]: the changes that may be proposed,
               \* each with the epoch that it ends and the new members
  Start,       \* the values of n in Announce(r, n): how many leading slots of
               \* the log an announcement of a new epoch may omit
  Lease,       \* the length of the lease in ticks; 0 disables leases
  Cut,         \* broken links: <<p, q>> means that q never receives from p,
               \* except for announcements and copies
  Renewing,    \* the leaders that may renew their lease
  Keeping,     \* the replicas that may persist their commit index, truncate
               \* their log and be the source of a copy
  Crashable,   \* the replicas that may crash
  CrashLimit   \* the maximum number of crashes in a behaviour

Noop == "noop"
\* The names of the planned membership changes. A log entry with such a name is
\* a stop sign.
Change == DOMAIN Plan
Command == Call \cup Change \cup {Noop}

EpochOf(b) == b \div Rounds
\* The lowest ballot of epoch e, which no replica leads.
Base(e) == e * Rounds

ASSUME
  /\ Storage \subseteq Replica
  /\ DOMAIN Zone = Replica
  /\ First \subseteq Replica
  /\ Leader \in First \cap Storage
  /\ \A b \in Ballot : b \in Nat /\ b % Rounds > 0 /\ EpochOf(b) > 0
  /\ Owner \in [Ballot -> Replica]
  /\ \A p \in Change : Plan[p].members \subseteq Replica
  /\ Start \subseteq Nat
  /\ Cut \subseteq Replica \X Replica
  /\ Renewing \cup Keeping \cup Crashable \subseteq Replica
  /\ {Lease, CrashLimit} \subseteq Nat

Epochs == 0 .. 1 + Cardinality(Change)
Bases == {Base(e) : e \in Epochs}
\* A lease granted to ballot `bal`, with `left` ticks remaining. Ballot 0 stands
\* for every ballot (see Restart).
Grants == [bal : Ballot \cup {0}, left : 1 .. Lease]

\* prepare and promise are Paxos phases 1a and 1b, and accept and accepted are
\* phases 2a and 2b. join carries a new leader's log to one member, and commit
\* announces the commit index. renew asks for a lease, and grant gives it. epoch
\* announces a new epoch to its members.
\*
\* `bal` is the ballot. `entries` is a log without its first `start` slots.
\* `left` is the number of ticks that remain of the requested lease.
Message ==
  [type : {"prepare"}, bal : Ballot, commit : Nat]
    \cup [type : {"promise"}, bal : Ballot, from : Replica,
          logBallot : Ballot \cup Bases, start : Nat, entries : Seq(Command),
          grants : SUBSET Grants]
    \cup [type : {"join"}, bal : Ballot, to : Replica, start : Nat,
          entries : Seq(Command)]
    \cup [type : {"accept"}, bal : Ballot, slot : Nat, cmd : Command]
    \cup [type : {"accepted"}, bal : Ballot, from : Replica, length : Nat]
    \cup [type : {"commit"}, bal : Ballot, slot : Nat]
    \cup [type : {"renew"}, bal : Ballot, left : 1 .. Lease]
    \cup [type : {"grant"}, bal : Ballot, from : Replica, left : 1 .. Lease]
    \cup [type : {"epoch"}, epoch : Epochs, members : SUBSET Replica,
          start : Nat, entries : Seq(Command)]

VARIABLES
  msgs,       \* the messages in the network; each may arrive many times
  made,       \* the client writes that some leader has appended to its log
  lin,        \* history variable: the linearization, that is, all commands that
              \* any leader has committed, in order
  alive,      \* [Replica -> BOOLEAN]
  crashes,    \* the number of crashes so far
  epoch,      \* [Replica -> Epochs]: its current epoch, or 0 before the first
  members,    \* [Replica -> SUBSET Replica]: the members of its epoch
  opened,     \* [Replica -> Nat]: the slot of the change that began its epoch
  promised,   \* [Replica -> Ballot \cup Bases]: the highest ballot promised
  logBallot,  \* [Replica -> Ballot \cup Bases]: the last ballot that it joined,
              \* or the lowest ballot of its epoch
  log,        \* [Replica -> Seq(Command)]: one command per slot
  phase,      \* [Replica -> {"follower", "candidate", "leader"}]
  ballot,     \* [Replica -> Ballot \cup {0}]: its ballot as candidate or leader
  votes,      \* [Replica -> SUBSET promises]: the promises that a candidate has
              \* received from other replicas
  barrier,    \* [Replica -> Nat]: the slot of the leader's initial no-op, or of
              \* the stop sign that it inherited
  acked,      \* [Replica -> [Replica -> Nat]]: the log length that each member
              \* has acknowledged to the leader
  commit,     \* [Replica -> Nat]: the commit index
  kept,       \* [Replica -> Nat]: the durable commit index
  first,      \* [Replica -> Nat]: the number of leading slots it has dropped
  grants,     \* [Replica -> SUBSET Grants]: the unexpired leases it has granted
  held,       \* [Replica -> [Replica -> Nat]]: the ticks for which the leader
              \* may still rely on each member's grant
  waits       \* [Replica -> SUBSET Grants]: the earlier leases whose expiry a
              \* new leader is waiting for

configVars == <<epoch, members, opened>>
keptVars == <<kept, first>>
acceptorVars == <<promised, logBallot, log>>
leaderVars == <<phase, ballot, votes, barrier, acked, held, waits>>
environmentVars == <<made, alive, crashes>>
vars == <<msgs, environmentVars, lin, configVars, acceptorVars, leaderVars,
          commit, keptVars, grants>>

-------------------------------------------------------------------------------
(* Operators over one replica's state *)

Min(S) == CHOOSE x \in S : \A y \in S : x <= y
Max(S) == CHOOSE x \in S : \A y \in S : x >= y
IsPrefix(s, t) == Len(s) <= Len(t) /\ SubSeq(t, 1, Len(s)) = s

\* The log `commands` ends with the stop sign of the epoch that began after slot
\* n.
EndsWithStopSign(commands, n) ==
  Len(commands) > n /\ commands[Len(commands)] \in Change

\* r's log has no stop sign for its current epoch, so r may propose and serve.
EpochOpen(r) == ~EndsWithStopSign(log[r], opened[r])

HasLease(r) == IsQuorum({q \in Replica : held[r][q] > 0}, members[r])

\* r is a leader that has committed its barrier, and all older leases have
\* expired.
IsEstablishedLeader(r) ==
  /\ alive[r]
  /\ phase[r] = "leader"
  /\ waits[r] = {}
  /\ commit[r] >= barrier[r]

\* A serving leader may answer reads from its local state. It stops serving once
\* its log contains the stop sign.
Serving(r) == IsEstablishedLeader(r) /\ HasLease(r) /\ EpochOpen(r)

\* r is running and is a member of the epoch of ballot b.
ParticipatesIn(r, b) ==
  /\ alive[r]
  /\ epoch[r] = EpochOf(b)
  /\ r \in members[r]

\* The replicas that leader r knows to hold the first n slots of its log.
Holders(r, n) ==
  {q \in Replica \ {r} : acked[r][q] >= n}
    \cup {q \in {r} : logBallot[r] = ballot[r] /\ Len(log[r]) >= n}

\* The last slot that leader r knows a quorum to hold.
Chosen(r) ==
  Max({0} \cup {n \in 1 .. Len(log[r]) : IsQuorum(Holders(r, n), members[r])})

\* The length of the log that promise or announcement p reports.
ReportedLength(p) == p.start + Len(p.entries)

\* Promise a reports a more up-to-date log than promise b: one of a later
\* ballot, or a longer one of the same ballot. A tie goes to the promise that
\* carries more entries.
MoreUpToDate(a, b) ==
  \/ a.logBallot > b.logBallot
  \/ a.logBallot = b.logBallot /\ ReportedLength(a) > ReportedLength(b)
  \/ /\ a.logBallot = b.logBallot
     /\ ReportedLength(a) = ReportedLength(b)
     /\ a.start < b.start

-------------------------------------------------------------------------------
\* The network. To keep models small, a message is dropped once it can no longer
\* change any receiver's state (see Useful).

\* The replicas that can receive from the owner of ballot b.
Receivers(b) == {q \in Replica \ {Owner[b]} : <<Owner[b], q>> \notin Cut}

\* The owner of ballot b can receive from q.
CanReachOwner(q, b) == <<q, Owner[b]>> \notin Cut

\* The reachable replicas that are members of the epoch of ballot b, or will be
\* once they have entered it.
Participants(b) ==
  {q \in Receivers(b) :
     \/ epoch[q] = EpochOf(b) /\ q \in members[q]
     \/ /\ epoch[q] < EpochOf(b)
        /\ epoch[Owner[b]] = EpochOf(b)
        /\ q \in members[Owner[b]]}

\* Message m could still change the state of some receiver. `active` means that
\* the owner of m's ballot is still its candidate or leader.
Useful(m) ==
  IF m.type = "epoch"
  THEN \E q \in m.members : epoch[q] < m.epoch
  ELSE
  LET leads == phase[Owner[m.bal]] = "leader" /\ ballot[Owner[m.bal]] = m.bal
      active == phase[Owner[m.bal]] # "follower" /\ ballot[Owner[m.bal]] = m.bal
  IN  CASE m.type = "prepare" ->
             active /\ \E q \in Participants(m.bal) :
                         promised[q] <= m.bal /\ logBallot[q] < m.bal
        [] m.type = "promise" ->
             /\ active /\ CanReachOwner(m.from, m.bal)
             /\ acked[Owner[m.bal]][m.from] = 0
        [] m.type = "join" ->
             /\ m.to \in Participants(m.bal)
             /\ promised[m.to] <= m.bal
             /\ logBallot[m.to] < m.bal
        [] m.type = "accept" ->
             \E q \in Participants(m.bal) :
               /\ promised[q] <= m.bal
               /\ logBallot[q] < m.bal \/ Len(log[q]) < m.slot
        [] m.type = "accepted" ->
             /\ leads /\ CanReachOwner(m.from, m.bal)
             /\ acked[Owner[m.bal]][m.from] < m.length
        [] m.type = "commit" ->
             \E q \in Participants(m.bal) :
               /\ commit[q] < m.slot
               /\ logBallot[q] <= m.bal
               /\ promised[q] <= m.bal \/ logBallot[q] = m.bal
        [] m.type = "renew" ->
             m.left > 0 /\ \E q \in Participants(m.bal) : promised[q] <= m.bal
        [] m.type = "grant" ->
             /\ leads /\ CanReachOwner(m.from, m.bal)
             /\ m.left > held[Owner[m.bal]][m.from]

\* Adds the messages `sent` to the network, and drops those that are no longer
\* useful. Send({}) only drops. It must be the last conjunct of an action,
\* because it reads the other primed variables.
Send(sent) == msgs' = {m \in msgs \cup sent : Useful(m)'}

\* Replica r enters newPhase, and resets the volatile state that it has as a
\* candidate or leader.
ResetRole(r, newPhase, newBallot, newVotes, newBarrier, newWaits) ==
  /\ phase' = [phase EXCEPT ![r] = newPhase]
  /\ ballot' = [ballot EXCEPT ![r] = newBallot]
  /\ votes' = [votes EXCEPT ![r] = newVotes]
  /\ barrier' = [barrier EXCEPT ![r] = newBarrier]
  /\ waits' = [waits EXCEPT ![r] = newWaits]
  /\ acked' = [acked EXCEPT ![r] = [q \in Replica |-> 0]]
  /\ held' = [held EXCEPT ![r] = [q \in Replica |-> 0]]

\* Replica r becomes a follower.
Follow(r) == ResetRole(r, "follower", 0, {}, 0, {})

\* In one durable step, r enters an epoch with newLog, all of which is chosen.
\* `kept` advances too, because after a crash the log itself shows that these
\* slots are chosen, however far the stored items lag.
Enter(r, newEpoch, newMembers, newOpened, newLog) ==
  /\ epoch' = [epoch EXCEPT ![r] = newEpoch]
  /\ members' = [members EXCEPT ![r] = newMembers]
  /\ opened' = [opened EXCEPT ![r] = newOpened]
  /\ promised' = [promised EXCEPT ![r] = Base(newEpoch)]
  /\ logBallot' = [logBallot EXCEPT ![r] = Base(newEpoch)]
  /\ log' = [log EXCEPT ![r] = newLog]
  /\ commit' = [commit EXCEPT ![r] = Len(newLog)]
  /\ kept' = [kept EXCEPT ![r] = Len(newLog)]
  /\ grants' = [grants EXCEPT ![r] = {}]
  /\ Follow(r)

\* r learns that n slots are chosen. If the last of them is a stop sign, r
\* enters the next epoch.
Learn(r, n) ==
  IF EndsWithStopSign(SubSeq(log[r], 1, n), opened[r])
  THEN /\ Enter(r, epoch[r] + 1, Plan[log[r][n]].members, n, log[r])
       /\ UNCHANGED first
  ELSE /\ commit' = [commit EXCEPT ![r] = n]
       /\ UNCHANGED <<configVars, keptVars, acceptorVars, leaderVars, grants>>

-------------------------------------------------------------------------------
TypeOK ==
  /\ \A m \in msgs :
       /\ m.type \in {"prepare", "promise", "join", "accept", "accepted",
                      "commit", "renew", "grant", "epoch"}
       /\ m.type # "epoch" => m.bal \in Ballot
  /\ made \subseteq Call
  /\ \A i \in DOMAIN lin : lin[i] \in Command
  /\ alive \in [Replica -> BOOLEAN]
  /\ crashes \in 0 .. CrashLimit
  /\ epoch \in [Replica -> Epochs]
  /\ members \in [Replica -> SUBSET Replica]
  /\ opened \in [Replica -> Nat]
  /\ promised \in [Replica -> Ballot \cup Bases]
  /\ logBallot \in [Replica -> Ballot \cup Bases]
  /\ \A r \in Replica : \A i \in DOMAIN log[r] : log[r][i] \in Command
  /\ phase \in [Replica -> {"follower", "candidate", "leader"}]
  /\ ballot \in [Replica -> Ballot \cup {0}]
  /\ \A r \in Replica : \A v \in votes[r] : v.type = "promise"
  /\ barrier \in [Replica -> Nat]
  /\ acked \in [Replica -> [Replica -> Nat]]
  /\ commit \in [Replica -> Nat]
  /\ kept \in [Replica -> Nat]
  /\ first \in [Replica -> Nat]
  /\ \A r \in Replica : grants[r] \subseteq Grants /\ waits[r] \subseteq Grants
  /\ held \in [Replica -> [Replica -> 0 .. Lease]]

\* Leader leads the first epoch and holds the lease, and all members have joined
\* its ballot. The other replicas are not in any epoch yet.
Init ==
  LET b == Min(Ballot)
      isInitial == [r \in Replica |-> r \in First]
      initialGrants == IF Lease = 0 THEN {} ELSE {[bal |-> b, left |-> Lease]}
  IN  /\ msgs = {}
      /\ made = {}
      /\ lin = <<>>
      /\ alive = [r \in Replica |-> TRUE]
      /\ crashes = 0
      /\ epoch = [r \in Replica |-> IF isInitial[r] THEN 1 ELSE 0]
      /\ members = [r \in Replica |-> IF isInitial[r] THEN First ELSE {}]
      /\ opened = [r \in Replica |-> 0]
      /\ promised = [r \in Replica |-> IF isInitial[r] THEN b ELSE 0]
      /\ logBallot = [r \in Replica |-> IF isInitial[r] THEN b ELSE 0]
      /\ log = [r \in Replica |-> <<>>]
      /\ phase = [r \in Replica |-> IF r = Leader THEN "leader" ELSE "follower"]
      /\ ballot = [r \in Replica |-> IF r = Leader THEN b ELSE 0]
      /\ votes = [r \in Replica |-> {}]
      /\ barrier = [r \in Replica |-> 0]
      /\ acked = [r \in Replica |-> [q \in Replica |-> 0]]
      /\ commit = [r \in Replica |-> 0]
      /\ kept = [r \in Replica |-> 0]
      /\ first = [r \in Replica |-> 0]
      /\ grants = [r \in Replica |-> IF isInitial[r] THEN initialGrants ELSE {}]
      /\ held = [r \in Replica |->
                   [q \in Replica |->
                      IF r = Leader /\ isInitial[q] THEN Lease ELSE 0]]
      /\ waits = [r \in Replica |-> {}]

-------------------------------------------------------------------------------
\* Membership changes

\* The members S are spread over zones: no single zone holds a quorum of them.
Spread(S) == \A q \in S : ~IsQuorum({p \in S : Zone[p] = Zone[q]}, S)

\* A change of members does not concentrate a quorum in one zone, unless one
\* zone already held a quorum.
KeepsSpread(before, after) == Spread(before) => Spread(after)

\* A serving leader proposes change p as the last entry of its epoch. The change
\* must have been planned for this epoch.
Reconfigure(r, p) ==
  /\ IsEstablishedLeader(r)
  /\ Lease > 0 => HasLease(r)
  /\ promised[r] = ballot[r]
  /\ EpochOpen(r)
  /\ Plan[p].epoch = epoch[r]
  /\ KeepsSpread(members[r], Plan[p].members)
  /\ log' = [log EXCEPT ![r] = Append(@, p)]
  /\ UNCHANGED <<promised, logBallot, leaderVars, environmentVars, lin,
                 configVars, keptVars, commit, grants>>
  /\ Send({[type |-> "accept", bal |-> ballot[r], slot |-> Len(log[r]) + 1,
            cmd |-> p]})

\* A replica that has entered an epoch announces it to the members, and includes
\* the entries from slot n + 1 up to the change that began the epoch. It must
\* still hold those entries, but may always send an announcement with none.
Announce(r, n) ==
  /\ alive[r]
  /\ epoch[r] > 1
  /\ n <= opened[r]
  /\ n >= Min({first[r], opened[r]})
  /\ UNCHANGED <<acceptorVars, leaderVars, environmentVars, lin, configVars,
                 keptVars, commit, grants>>
  /\ Send({[type |-> "epoch", epoch |-> epoch[r], members |-> members[r],
            start |-> n, entries |-> SubSeq(log[r], n + 1, opened[r])]})

\* A member enters an announced epoch once it can assemble the whole chosen log.
\* Its own commit index must cover the slots that the announcement omits. If it
\* has already committed more slots than the announcement covers, the
\* announcement is stale and is ignored.
Install(r) ==
  /\ alive[r]
  /\ \E m \in msgs :
       /\ m.type = "epoch"
       /\ r \in m.members
       /\ epoch[r] < m.epoch
       /\ m.start <= commit[r]
       /\ ReportedLength(m) >= commit[r]
       /\ Enter(r, m.epoch, m.members, ReportedLength(m),
                SubSeq(log[r], 1, m.start) \o m.entries)
       /\ UNCHANGED <<environmentVars, lin, first>>
       /\ Send({})

-------------------------------------------------------------------------------
(* Truncation *)

\* r persists its commit index in `kept`. The implementation stores it with the
\* items or in a separate record.
Keep(r) ==
  /\ alive[r]
  /\ r \in Keeping
  /\ commit[r] > kept[r]
  /\ kept' = [kept EXCEPT ![r] = commit[r]]
  /\ UNCHANGED <<acceptorVars, leaderVars, environmentVars, lin, configVars,
                 first, commit, grants>>
  /\ Send({})

\* A member drops slots that the durable commit index of every member covers.
Truncate(r) ==
  /\ alive[r]
  /\ r \in Keeping
  /\ r \in members[r]
  /\ \E n \in first[r] + 1 .. kept[r] :
       /\ \A q \in members[r] : n <= kept[q]
       /\ first' = [first EXCEPT ![r] = n]
       /\ UNCHANGED <<acceptorVars, leaderVars, environmentVars, lin,
                      configVars, kept, commit, grants>>
       /\ Send({})

\* A replica r that is not in any epoch copies the committed state of q. It
\* copies all slots that q still has, because another member may need them. A
\* storage replica also copies the items that cover the earlier slots. If r is a
\* member of q's epoch and the copy includes the change that began it, r enters
\* that epoch at once.
\*
\* A member copies no slot of its own epoch, and gets those from a leader
\* instead. It enters having promised nothing, so it may still join a deposed
\* leader, whose log would replace slots that a later ballot has committed.
\* Dropped slots are exempt, because every member has committed them.
Copy(r, q) ==
  /\ alive[r]
  /\ alive[q]
  /\ q \in Keeping
  /\ epoch[r] = 0
  /\ epoch[q] > 0
  /\ \E n \in first[q] .. commit[q] :
       /\ n > commit[r]
       /\ r \in members[q] => n <= Max({opened[q], first[q]})
       /\ first' = [first EXCEPT ![r] = first[q]]
       /\ LET copied == SubSeq(log[q], 1, n)
          IN  IF r \in members[q] /\ n >= opened[q]
              THEN Enter(r, epoch[q], members[q], opened[q], copied)
              ELSE /\ log' = [log EXCEPT ![r] = copied]
                   /\ commit' = [commit EXCEPT ![r] = n]
                   /\ kept' = [kept EXCEPT ![r] = n]
                   /\ UNCHANGED <<promised, logBallot, leaderVars, configVars,
                                  grants>>
       /\ UNCHANGED <<environmentVars, lin>>
       /\ Send({})

-------------------------------------------------------------------------------
\* Elections within an epoch, as in Replication

\* A storage replica becomes a candidate in its epoch.
StartElection(r, b) ==
  /\ ParticipatesIn(r, b)
  /\ r \in Storage
  /\ Owner[b] = r
  /\ b > promised[r]
  /\ promised' = [promised EXCEPT ![r] = b]
  /\ ResetRole(r, "candidate", b, {}, 0, {})
  /\ UNCHANGED <<logBallot, log, environmentVars, lin, configVars, keptVars,
                 commit, grants>>
  /\ Send({[type |-> "prepare", bal |-> b, commit |-> commit[r]]})

\* A member promises the ballot and reports its log and its grants. It omits the
\* slots that it has dropped, which every member has already committed.
Promise(r) ==
  \E m \in msgs :
    /\ m.type = "prepare"
    /\ r \in Receivers(m.bal)
    /\ ParticipatesIn(r, m.bal)
    /\ promised[r] <= m.bal
    /\ logBallot[r] < m.bal
    /\ LET start == Max({Min({m.commit, commit[r]}), first[r]})
           response == [type |-> "promise", bal |-> m.bal, from |-> r,
                        logBallot |-> logBallot[r], start |-> start,
                        entries |-> SubSeq(log[r], start + 1, Len(log[r])),
                        grants |-> {g \in grants[r] : g.bal # m.bal}]
       IN  /\ IF phase[r] = "candidate" THEN Follow(r) ELSE UNCHANGED leaderVars
           /\ promised' = [promised EXCEPT ![r] = m.bal]
           /\ UNCHANGED <<logBallot, log, environmentVars, lin, configVars,
                          keptVars, commit, grants>>
           /\ Send({response})

\* The message omits the slots that the member had committed when it promised
\* (memberCommit), and any that the leader has dropped since.
JoinMessage(b, member, memberCommit, commands) ==
  LET start == Max({memberCommit, first[Owner[b]]})
  IN  [type |-> "join", bal |-> b, to |-> member, start |-> start,
       entries |-> SubSeq(commands, start + 1, Len(commands))]

\* A candidate counts a promise. Once it has a quorum of its epoch, it adopts
\* the most up-to-date log whole. Its own commit index must cover the prefix
\* that the promise omits. It appends a no-op as its barrier, unless the log
\* ends with a stop sign, which nothing may follow and which then serves as the
\* barrier.
\*
\* If r is already the leader, it answers the late promise with a join message.
ReceivePromise(r) ==
  /\ alive[r]
  /\ \E m \in msgs :
       /\ m.type = "promise"
       /\ m.bal = ballot[r]
       /\ m.start <= commit[r]
       /\ phase[r] = "leader" => acked[r][m.from] = 0
       /\ phase[r] = "candidate" => m \notin votes[r]
       /\ LET received == votes[r] \cup {m}
              ownLog == [logBallot |-> logBallot[r], start |-> 0,
                         entries |-> log[r]]
              newest == CHOOSE v \in received :
                          \A w \in received : ~MoreUpToDate(w, v)
              inherited == IF MoreUpToDate(newest, ownLog)
                           THEN SubSeq(log[r], 1, newest.start) \o newest.entries
                           ELSE log[r]
              newLog == IF EndsWithStopSign(inherited, opened[r])
                        THEN inherited
                        ELSE Append(inherited, Noop)
              oldLeases == {g \in UNION {v.grants : v \in received} \cup grants[r] :
                              g.bal # m.bal}
              joins == {JoinMessage(m.bal, v.from, v.start, newLog) : v \in received}
          IN  /\ CASE phase[r] = "leader" ->
                        /\ UNCHANGED <<acceptorVars, leaderVars>>
                        /\ UNCHANGED <<environmentVars, lin, configVars,
                                       keptVars, commit, grants>>
                        /\ Send({JoinMessage(m.bal, m.from, m.start, log[r])})
                   [] phase[r] = "candidate" /\
                      IsQuorum({r} \cup {v.from : v \in received}, members[r]) ->
                        /\ ResetRole(r, "leader", m.bal, {}, Len(newLog), oldLeases)
                        /\ logBallot' = [logBallot EXCEPT ![r] = m.bal]
                        /\ log' = [log EXCEPT ![r] = newLog]
                        /\ UNCHANGED <<promised, environmentVars, lin,
                                       configVars, keptVars, commit, grants>>
                        /\ Send(joins)
                   [] OTHER ->
                        /\ votes' = [votes EXCEPT ![r] = received]
                        /\ UNCHANGED <<phase, ballot, barrier, acked, held,
                                       waits, acceptorVars>>
                        /\ UNCHANGED <<environmentVars, lin, configVars,
                                       keptVars, commit, grants>>
                        /\ Send({})

AcceptedMessage(r, b, length) ==
  [type |-> "accepted", bal |-> b, from |-> r, length |-> length]

\* A member joins the ballot, replacing its whole unchosen suffix with the
\* leader's.
Join(r) ==
  \E m \in msgs :
    /\ m.type = "join"
    /\ m.to = r
    /\ ParticipatesIn(r, m.bal)
    /\ promised[r] = m.bal
    /\ IF logBallot[r] = m.bal
       THEN /\ UNCHANGED <<acceptorVars, leaderVars>>
            /\ UNCHANGED <<environmentVars, lin, configVars, keptVars, commit,
                           grants>>
            /\ Send({AcceptedMessage(r, m.bal, Len(log[r]))})
       ELSE /\ m.start <= commit[r]
            /\ Follow(r)
            /\ LET joined == SubSeq(log[r], 1, m.start) \o m.entries
               IN  /\ logBallot' = [logBallot EXCEPT ![r] = m.bal]
                   /\ log' = [log EXCEPT ![r] = joined]
                   /\ UNCHANGED <<promised, environmentVars, lin, configVars,
                                  keptVars, commit, grants>>
                   /\ Send({AcceptedMessage(r, m.bal, Len(joined))})

-------------------------------------------------------------------------------
\* Log replication within an epoch

\* The leader appends a client write, unless its log ends with the stop sign.
Put(r, c) ==
  /\ alive[r]
  /\ phase[r] = "leader"
  /\ promised[r] = ballot[r]
  /\ EpochOpen(r)
  /\ c \notin made
  /\ made' = made \cup {c}
  /\ log' = [log EXCEPT ![r] = Append(@, c)]
  /\ UNCHANGED <<promised, logBallot, leaderVars, alive, crashes, lin,
                 configVars, keptVars, commit, grants>>
  /\ Send({[type |-> "accept", bal |-> ballot[r], slot |-> Len(log[r]) + 1,
            cmd |-> c]})

\* A member that has joined the ballot accepts the next slot in order, or
\* repeats its acknowledgement for a slot that it already holds.
Accept(r) ==
  \E m \in msgs :
    /\ m.type = "accept"
    /\ r \in Receivers(m.bal)
    /\ ParticipatesIn(r, m.bal)
    /\ promised[r] = m.bal
    /\ logBallot[r] = m.bal
    /\ m.slot <= Len(log[r]) + 1
    /\ log' = [log EXCEPT ![r] = IF m.slot <= Len(@) THEN @
                                 ELSE Append(@, m.cmd)]
    /\ UNCHANGED <<promised, logBallot, leaderVars, environmentVars, lin,
                   configVars, keptVars, commit, grants>>
    /\ Send({AcceptedMessage(r, m.bal, Max({m.slot, Len(log[r])}))})

\* The leader records how much of its log a member has acknowledged.
ReceiveAccepted(r) ==
  /\ alive[r]
  /\ phase[r] = "leader"
  /\ \E m \in msgs :
       /\ m.type = "accepted"
       /\ m.bal = ballot[r]
       /\ acked[r][m.from] < m.length
       /\ acked' = [acked EXCEPT ![r][m.from] = m.length]
       /\ UNCHANGED <<phase, ballot, votes, barrier, held, waits>>
       /\ UNCHANGED <<acceptorVars, environmentVars, lin, configVars, keptVars,
                      commit, grants>>
       /\ Send({})

\* The leader commits the slots that a quorum holds, provided that they include
\* its barrier. It first waits for all older leases to expire, unless its log
\* ends with the stop sign, in which case no leader serves in this epoch any
\* more. Committing the stop sign takes it into the next epoch.
Commit(r) ==
  /\ alive[r]
  /\ phase[r] = "leader"
  /\ EpochOpen(r) => waits[r] = {}
  /\ Chosen(r) > commit[r]
  /\ Chosen(r) >= barrier[r]
  /\ lin' = IF Chosen(r) > Len(lin) THEN SubSeq(log[r], 1, Chosen(r)) ELSE lin
  /\ Learn(r, Chosen(r))
  /\ UNCHANGED environmentVars
  /\ Send({[type |-> "commit", bal |-> ballot[r], slot |-> Chosen(r)]})

\* A member that has joined the ballot learns the leader's commit index.
LearnCommit(r) ==
  \E m \in msgs :
    /\ m.type = "commit"
    /\ r \in Receivers(m.bal)
    /\ ParticipatesIn(r, m.bal)
    /\ logBallot[r] = m.bal
    /\ m.slot <= Len(log[r])
    /\ commit[r] < m.slot
    /\ Learn(r, m.slot)
    /\ UNCHANGED <<environmentVars, lin>>
    /\ Send({})

-------------------------------------------------------------------------------
(* The lease *)

\* The leader requests a lease renewal and starts its timer now. It also grants
\* the lease to itself.
Renew(r) ==
  /\ Lease > 0
  /\ r \in Renewing
  /\ alive[r]
  /\ phase[r] = "leader"
  /\ promised[r] = ballot[r]
  /\ held[r][r] < Lease
  /\ held' = [held EXCEPT ![r][r] = Lease]
  /\ grants' = [grants EXCEPT
                  ![r] = {g \in @ : g.bal # ballot[r]}
                           \cup {[bal |-> ballot[r], left |-> Lease]}]
  /\ UNCHANGED <<phase, ballot, votes, barrier, acked, waits>>
  /\ UNCHANGED <<acceptorVars, environmentVars, lin, configVars, keptVars,
                 commit>>
  /\ Send({[type |-> "renew", bal |-> ballot[r], left |-> Lease]})

\* A member grants a lease only to the ballot that it has promised.
Grant(r) ==
  \E m \in msgs :
    /\ m.type = "renew"
    /\ r \in Receivers(m.bal)
    /\ ParticipatesIn(r, m.bal)
    /\ promised[r] = m.bal
    /\ grants' = [grants EXCEPT
                    ![r] = {g \in @ : g.bal # m.bal}
                             \cup {[bal |-> m.bal, left |-> Lease]}]
    /\ UNCHANGED <<leaderVars, acceptorVars, environmentVars, lin, configVars,
                   keptVars, commit>>
    /\ Send({[type |-> "grant", bal |-> m.bal, from |-> r, left |-> m.left]})

\* The leader may rely on a grant for the time that remains, measured from when
\* it sent the request.
ReceiveGrant(r) ==
  /\ alive[r]
  /\ phase[r] = "leader"
  /\ \E m \in msgs :
       /\ m.type = "grant"
       /\ m.bal = ballot[r]
       /\ held[r][m.from] < m.left
       /\ held' = [held EXCEPT ![r][m.from] = m.left]
       /\ UNCHANGED <<phase, ballot, votes, barrier, acked, waits>>
       /\ UNCHANGED <<acceptorVars, environmentVars, lin, configVars, keptVars,
                      commit, grants>>
       /\ Send({})

\* A serving leader answers a strong read from its committed log.
StrongRead(r) ==
  /\ Serving(r)
  /\ UNCHANGED vars

-------------------------------------------------------------------------------
(* The environment *)

\* The grants in S one tick later, without those that have expired.
AgeGrants(S) == {[g EXCEPT !.left = @ - 1] : g \in {h \in S : h.left > 1}}

\* The value of a timer one tick later.
CountDown(n) == IF n > 0 THEN n - 1 ELSE 0

\* One tick passes, on every clock.
Advance ==
  LET leaseMsgs == {m \in msgs : m.type \in {"renew", "grant"}}
      withTimers == {r \in Replica : \/ grants[r] # {}
                                     \/ waits[r] # {}
                                     \/ \E q \in Replica : held[r][q] > 0}
  IN  /\ Lease > 0
      /\ ~(withTimers = {} /\ leaseMsgs = {})
      /\ grants' = [r \in Replica |-> AgeGrants(grants[r])]
      /\ waits' = [r \in Replica |-> AgeGrants(waits[r])]
      /\ held' = [r \in Replica |-> [q \in Replica |-> CountDown(held[r][q])]]
      /\ UNCHANGED <<phase, ballot, votes, barrier, acked>>
      /\ UNCHANGED <<acceptorVars, environmentVars, lin, configVars, keptVars,
                     commit>>
      /\ msgs' = {m \in (msgs \ leaseMsgs)
                    \cup {[m EXCEPT !.left = @ - 1] : m \in leaseMsgs} : Useful(m)'}

\* A replica crashes. Its configuration, promise, log and durable commit index
\* survive.
Crash(r) ==
  /\ alive[r]
  /\ r \in Crashable
  /\ crashes < CrashLimit
  /\ crashes' = crashes + 1
  /\ alive' = [alive EXCEPT ![r] = FALSE]
  /\ Follow(r)
  /\ commit' = [commit EXCEPT ![r] = kept[r]]
  /\ grants' = [grants EXCEPT ![r] = {}]
  /\ UNCHANGED <<made, lin, configVars, keptVars, acceptorVars>>
  /\ Send({})

\* A replica restarts. It no longer knows which leases it granted, so it acts as
\* if it had just granted one to every ballot (written as ballot 0).
Restart(r) ==
  /\ ~alive[r]
  /\ alive' = [alive EXCEPT ![r] = TRUE]
  /\ grants' = [grants EXCEPT ![r] = IF Lease = 0 THEN {}
                                     ELSE {[bal |-> 0, left |-> Lease]}]
  /\ UNCHANGED <<made, crashes, lin, configVars, keptVars, acceptorVars,
                 leaderVars, commit>>
  /\ Send({})

-------------------------------------------------------------------------------
Next ==
  \/ \E r \in Replica, p \in Change : Reconfigure(r, p)
  \/ \E r \in Replica, n \in Start : Announce(r, n)
  \/ \E r \in Replica : Install(r)
  \/ \E r \in Replica : Keep(r)
  \/ \E r \in Replica : Truncate(r)
  \/ \E r \in Replica, q \in Replica : Copy(r, q)
  \/ \E r \in Replica, b \in Ballot : StartElection(r, b)
  \/ \E r \in Replica : Promise(r)
  \/ \E r \in Replica : ReceivePromise(r)
  \/ \E r \in Replica : Join(r)
  \/ \E r \in Replica, c \in Call : Put(r, c)
  \/ \E r \in Replica : Accept(r)
  \/ \E r \in Replica : ReceiveAccepted(r)
  \/ \E r \in Replica : Commit(r)
  \/ \E r \in Replica : LearnCommit(r)
  \/ \E r \in Replica : Renew(r)
  \/ \E r \in Replica : Grant(r)
  \/ \E r \in Replica : ReceiveGrant(r)
  \/ \E r \in Replica : StrongRead(r)
  \/ Advance
  \/ \E r \in Replica : Crash(r)
  \/ \E r \in Replica : Restart(r)

Spec == Init /\ [][Next]_vars

\* Weak fairness for the steps that progress needs, including retries of planned
\* changes. Faults, writes and truncation need never happen.
Fairness ==
  /\ \A r \in Replica :
       /\ \A p \in Change : WF_vars(Reconfigure(r, p))
       /\ WF_vars(\E n \in Start : Announce(r, n))
       /\ WF_vars(Install(r))
       /\ WF_vars(\E q \in Replica : Copy(r, q))
       /\ WF_vars(\E b \in Ballot : StartElection(r, b))
       /\ WF_vars(Promise(r))
       /\ WF_vars(ReceivePromise(r))
       /\ WF_vars(Join(r))
       /\ WF_vars(Accept(r))
       /\ WF_vars(ReceiveAccepted(r))
       /\ WF_vars(Commit(r))
       /\ WF_vars(LearnCommit(r))
       /\ WF_vars(Renew(r))
       /\ WF_vars(Grant(r))
       /\ WF_vars(ReceiveGrant(r))
       /\ WF_vars(Restart(r))
  /\ WF_vars(Advance)

FairSpec == Spec /\ Fairness

-------------------------------------------------------------------------------
(* Properties *)

\* The slots of `commands` that hold membership changes.
ChangeSlots(commands) == {i \in DOMAIN commands : commands[i] \in Change}

\* The members of the epoch in which the last of these commands was chosen.
MembersFor(commands) ==
  LET before == ChangeSlots(commands) \ {Len(commands)}
  IN  IF before = {} THEN First ELSE Plan[commands[Max(before)]].members

\* At most one leader is serving, across all epochs.
OneServingLeaderInv ==
  \A r, q \in Replica : Serving(r) /\ Serving(q) => r = q

\* A serving leader has committed everything that any leader has committed.
FreshLeaderInv ==
  \A r \in Replica : Serving(r) => commit[r] >= Len(lin)

\* A log replica never campaigns or leads.
LogReplicaInv == \A r \in Replica \ Storage : phase[r] = "follower"

\* Every replica's committed log is a prefix of the linearization.
AgreementInv ==
  \A r \in Replica : IsPrefix(SubSeq(log[r], 1, commit[r]), lin)

\* The committed log is held by a quorum of the epoch that chose its last entry.
DurableInv ==
  IsQuorum({r \in Replica : IsPrefix(lin, log[r])}, MembersFor(lin))

\* Once a group has had a configuration in which no zone holds a quorum, the
\* committed log is held in two zones by members of the epoch that chose its
\* last entry.
TwoZonesInv ==
  LET holders == {r \in MembersFor(lin) : IsPrefix(lin, log[r])}
  IN  (\E n \in 0 .. Len(lin) : Spread(MembersFor(SubSeq(lin, 1, n))))
        => Cardinality({Zone[r] : r \in holders}) >= 2

\* Of any two logs of the same ballot, one is a prefix of the other.
OneLogInv ==
  \A r, q \in Replica :
    logBallot[r] = logBallot[q]
      => IsPrefix(log[r], log[q]) \/ IsPrefix(log[q], log[r])

\* No log has an entry after the stop sign of its current epoch.
LastEntryInv ==
  \A r \in Replica : epoch[r] > 0 =>
    {i \in ChangeSlots(log[r]) : i > opened[r]} \subseteq {Len(log[r])}

\* A replica's promise and log belong to ballots of its current epoch. Once a
\* quorum has left an epoch, no quorum can therefore promise or accept in it.
SealedInv ==
  \A r \in Replica :
    EpochOf(promised[r]) = epoch[r] /\ EpochOf(logBallot[r]) = epoch[r]

\* A replica that is not a member of its epoch promises and accepts nothing.
RetiredInv ==
  \A r \in Replica :
    r \notin members[r] =>
      promised[r] = Base(epoch[r]) /\ logBallot[r] = Base(epoch[r])

\* A replica in an epoch holds everything that was chosen before that epoch,
\* including one membership change for each earlier epoch.
CaughtUpInv ==
  \A r \in Replica :
    LET before == SubSeq(log[r], 1, opened[r])
    IN  /\ IsPrefix(before, lin)
        /\ epoch[r] > 0 => /\ Len(before) = opened[r]
                            /\ Cardinality(ChangeSlots(before)) = epoch[r] - 1

\* A replica drops only durably committed slots, and its durable commit index
\* never exceeds its commit index.
DroppedInv ==
  \A r \in Replica : first[r] <= kept[r] /\ kept[r] <= commit[r]

\* No member of an epoch needs a slot that another member has dropped.
NeededInv ==
  \A r \in Replica : \A q \in members[r] :
    epoch[q] > 0 => first[r] <= kept[q]

\* Each committed change removes at most one member.
OneByOneInv ==
  \A i \in ChangeSlots(lin) :
    Cardinality(MembersFor(SubSeq(lin, 1, i)) \ Plan[lin[i]].members) <= 1

\* The linearization only grows.
AppendOnlyProp == [][IsPrefix(lin, lin')]_vars

\* No step changes or removes a slot at or below a replica's commit index.
CommittedPrefixProp ==
  [][\A r \in Replica : IsPrefix(SubSeq(log[r], 1, commit[r]), log'[r])]_vars

\* A durable commit index never decreases.
KeptProp == [][\A r \in Replica : kept[r] <= kept'[r]]_vars

\* Once faults stop, every epoch with a planned change ends, all members enter
\* the final epoch, and that epoch has an established leader.
HealedProp ==
  <>[](\E r \in Replica :
         /\ IsEstablishedLeader(r)
         /\ \A p \in Change : epoch[r] > Plan[p].epoch
         /\ \A q \in members[r] : epoch[q] = epoch[r])

-------------------------------------------------------------------------------
(* Refinement *)

Slots == 1 .. (Cardinality(Call) + Cardinality(Change) + Cardinality(Ballot))

ConsensusBar == INSTANCE Consensus WITH
  Value <- Command,
  Slot <- Slots,
  chosen <- [s \in Slots |-> IF s \in DOMAIN lin THEN {lin[s]} ELSE {}]

ConsensusSpec == ConsensusBar!Spec
===============================================================================
