------------------------- MODULE RaftMembershipRules -------------------------
(* RaftRules for changing members and for delayed fsync. Sources: chapter 4 *)
(* of Ongaro's thesis, "Consensus: Bridging Theory and Practice", and his   *)
(* correction of 2015 to single-server changes.                             *)
(*                                                                          *)
(* The rules hold whether a configuration takes effect when it is appended, *)
(* as in the thesis, or when it is applied, as in etcd. They therefore ask  *)
(* each node which configuration it uses, and never derive it from the log. *)
(*                                                                          *)
(* Further view fields: those of MembershipRules, configIndex, and durable, *)
(* a record of term, vote, base and log. Each entry has a boolean change.   *)
EXTENDS RaftRules, MembershipRules

VARIABLES committedUnder,  \* for each committed entry, the membership whose quorum committed it
          configurations   \* the memberships shown, each with the index and the term of its entry

IsSameEntry(a, b, mayLackValue) ==
  a = b \/ (mayLackValue /\ a.term = b.term /\ (a.value = 0 \/ b.value = 0))

\* Whether s, which is the view of n or its durable part, has the committed entry k.
Stores(n, s, k) ==
  HoldsCommitted(s, k) \/ (k <= LastIndex(s) /\ IsSameEntry(EntryAt(s, k), committed[k], MayLackValues(n)))
DurableAt(k) == {n \in Nodes : Stores(n, node[n].durable, k)}

\* If a witness is the first to commit an entry, another node supplies the value.
CommittedWithValues ==
  IF CommitIndex(After) <= Len(committed) THEN committed
  ELSE [k \in 1..CommitIndex(After) |->
          IF k <= Len(committed) THEN committed[k]
          ELSE LET entry == IF k > After.base THEN EntryAt(After, k)
                            ELSE IF Retains(Before, k) THEN EntryAt(Before, k) ELSE UnseenEntry
                   sources == {n \in Nodes : /\ ~MayLackValues(n) /\ Retains(node[n], k)
                                             /\ EntryAt(node[n], k).term = entry.term}
               IN IF ~MayLackValues(Actor) \/ entry.value # 0 THEN entry
                  ELSE IF sources = {} THEN UnseenEntry ELSE EntryAt(node[CHOOSE n \in sources : TRUE], k)]

OnlyVoters(nodes) == [voters |-> nodes, outgoingVoters |-> {}, learners |-> {}, witnesses |-> {}]

\* A leader that becomes the only voter needs no message to commit. Within one event it can go on to
\* a further configuration, so that no view shows the one under which it committed.
MayHaveBeenAlone ==
  /\ ChangesMembership /\ Actor \in Before.voters /\ Cardinality(Before.voters) <= 2
  /\ CommitIndex(After) > LastIndex(Before)
  /\ Cardinality({k \in CommitIndex(Before) + 1..LastIndex(After) :
                    k <= After.base \/ EntryAt(After, k).value = 0}) >= 2

\* An event may commit and change the configuration in either order.
DecidingMemberships ==
  {m \in {MembershipOf(Before), MembershipOf(After)} : IsConfigured(m)}
    \cup (IF MayHaveBeenAlone THEN {OnlyVoters({Actor})} ELSE {})

\* The entries that are committed from the start may have been installed without a quorum.
committedUnderInit ==
  [k \in 1..Len(committed) |->
     LET satisfied == {m \in ShownMemberships : IsQuorumOf(m, DurableAt(k))}
     IN IF satisfied = {} THEN OnlyVoters({}) ELSE CHOOSE m \in satisfied : TRUE]
committedUnderNext ==
  IF Len(committed') = Len(committed) THEN committedUnder
  ELSE LET \* A follower can be the first to show a commit if its leader's view lags.
           shown == IF "leader" \in {Before.role, After.role} THEN DecidingMemberships ELSE ShownMemberships'
           candidates == IF shown = {} THEN {OnlyVoters(Nodes)} ELSE shown
       IN [k \in 1..Len(committed') |->
             IF k <= Len(committed) THEN committedUnder[k]
             ELSE LET holders == DurableAt(k)'
                      satisfied == {m \in candidates : IsQuorumOf(m, holders)}
                  IN CHOOSE m \in IF satisfied = {} THEN candidates ELSE satisfied : TRUE]

\* Uncommitted configurations of different terms may share an index. The term is -1 if it is unknown.
ConfigurationOf(s) == LET k == s.configIndex IN
  [index |-> k, membership |-> MembershipOf(s),
   term |-> IF Retains(s, k) THEN EntryAt(s, k).term ELSE IF k \in 1..Len(committed) THEN committed[k].term ELSE -1]
HasLoggedConfiguration(s) == IsConfigured(s) /\ s.configIndex > 0
IsCommittedConfiguration(c) == c.index \in 1..Len(committed) /\ c.term = committed[c.index].term
ChangesConfiguration == After.configIndex # Before.configIndex \/ ChangesMembership

configurationsInit == {ConfigurationOf(node[n]) : n \in {n \in Nodes : IsConfigured(node[n])}}
configurationsNext ==
  IF HasLoggedConfiguration(After) /\ ChangesConfiguration
  THEN configurations \cup {ConfigurationOf(node[event.node])'} ELSE configurations

WinsElection == After.role = "leader" /\ <<After.term, Actor>> \notin elected

\* A voter in a later term may have voted before it moved on, and cannot vote in this term again.
Supporters == {n \in Nodes : LET s == node'[n] IN
                 \/ n = Actor /\ s.vote \in {n, None}
                 \/ s.durable.term > After.term
                 \/ s.durable.term = After.term /\ s.durable.vote = Actor}

CastsVote == ~Restarts /\ After.vote \notin {None, Actor} /\ (After.vote # Before.vote \/ After.term # Before.term)

\* Bisim adds this to the durable part of a view that shows no separate durable log.
ImpliedLog == [logIsImplied |-> TRUE]

\* Whether n still has the log with which it asked for votes, provided that its term has no leader.
\* Its own vote shows that, however roles are spelled, unless a restart may have cost it entries.
IsCandidate(n) == LET s == node[n] IN
  s.role = "candidate" \/ (s.vote = n /\ DOMAIN ImpliedLog \subseteq DOMAIN s.durable)

\* It is -1 if the last entry is in a snapshot, and no view has shown it.
LastTermOf(s) == IF Len(s.log) > 0 THEN s.log[Len(s.log)].term
                 ELSE IF s.base = 0 THEN 0 ELSE committed[s.base].term

\* Whether the entries between the actor's two configurations are known to change nothing.
TakesOneChange ==
  LET isMarked == Retains(After, After.configIndex) /\ EntryAt(After, After.configIndex).change
  IN \A k \in Before.configIndex + 1..After.configIndex - 1 :
       /\ k <= LastIndex(After)
       /\ LET entry == IF k > After.base THEN EntryAt(After, k) ELSE committed'[k]
          IN entry.term # -1 /\ (entry.value > 0 \/ (isMarked /\ ~entry.change))

\* Whether the actor's entry k is a change, and views have not shown that it affects only learners.
MayChangeVoters(k) ==
  LET Entry(j) == IF j > After.base THEN EntryAt(After, j) ELSE committed'[j]
      inLog == {c \in configurations' : c.index <= k /\ (c.index > 0 => c.term = Entry(c.index).term)}
      Voting(c) == [c.membership EXCEPT !.learners = {}]
  IN /\ EntryAt(After, k).change
     /\ ~\E old, new \in inLog :
           /\ old.index < k /\ new.index = k /\ Voting(old) = Voting(new)
           /\ \A j \in old.index + 1..k - 1 : Entry(j) # InitialEntry => Entry(j).term # -1 /\ ~Entry(j).change

-----------------------------------------------------------------------------
(* These replace the rules of RaftRules whose names they begin with. *)

\* No two nodes commit different entries at one index, even at different times.
AgreementWithWitnesses ==
  \A n \in Nodes : LET s == node[n] IN \A index \in s.base + 1..CommitIndex(s) : Stores(n, s, index)

\* Each committed entry is durable on a majority of the voters that committed it, and of the outgoing voters.
OnQuorumOfVoters ==
  \A index \in 1..Len(committed) : LET membership == committedUnder[index] IN
    IsConfigured(membership) => \A holders \in {DurableAt(index)} : IsQuorumOf(membership, holders)

\* A leader stores every entry that was committed in its term or an earlier one.
LeaderCompletenessWithWitnesses ==
  \A n \in Leaders : LET s == node[n] IN
    \A index \in s.base + 1..Len(committed) : committedIn[index] <= s.term => Stores(n, s, index)

\* Two entries with the same index and term are equal, and follow equal entries.
LogMatchingWithWitnesses ==
  [][\A index \in Written : \A n \in Nodes : LET s == node[n] IN
       Retains(s, index) /\ EntryAt(s, index).term = EntryAt(After, index).term =>
         LET mayLackValue == (MayLackValues(n) \/ MayLackValues(event.node))' IN
         /\ IsSameEntry(EntryAt(s, index), EntryAt(After, index), mayLackValue)
         /\ Retains(s, index - 1) /\ Retains(After, index - 1) =>
              IsSameEntry(EntryAt(s, index - 1), EntryAt(After, index - 1), mayLackValue)]_node

\* A node's term never decreases, except that a restart may take it back to its durable term.
TermGrowsDurably ==
  [][/\ After.durable.term >= Before.durable.term
     /\ After.term >= IF Restarts THEN Before.durable.term ELSE Before.term]_node

KeepsVote(old, new) == new.term = old.term /\ old.vote # None => new.vote = old.vote

\* A node neither changes nor forgets its vote within a term, except that a restart may lose one that is not durable.
VoteStaysDurably ==
  [][/\ KeepsVote(Before.durable, After.durable)
     /\ IF Restarts THEN KeepsVote(Before.durable, After)
        ELSE After.term = Before.term /\ Before.vote # None => After.vote = Before.vote]_node

\* A leader commits an entry of an earlier term only together with one of its own, or if all voters store it.
CommitsOwnTermAmongVoters ==
  [][\A index \in {After.commit} :
       After.role = "leader" /\ index > Len(committed) /\ Retains(After, index) =>
         \/ EntryAt(After, index).term = After.term
         \/ \E m \in DecidingMemberships : AllVoters(m) \subseteq DurableAt(index)']_node

\* A leader's match index for a follower does not decrease within a term and a membership.
MatchGrowsPerMembership ==
  [][StaysLeader /\ ~ChangesMembership => \A peer \in AllMembers(After) \ {Actor} :
       Before.match[peer] # None /\ After.match[peer] # None => After.match[peer] >= Before.match[peer]]_node

-----------------------------------------------------------------------------
\* A leader is elected by the durable votes of a majority of its voters, and of its outgoing voters.
ElectedByQuorum ==
  [][WinsElection => \A supporters \in {Supporters} : \E m \in DecidingMemberships : IsQuorumOf(m, supporters)]_node

\* A node does not vote for a candidate whose log is less up to date than its own.
VotesForLaterLog ==
  [][CastsVote => \A candidate \in {After.vote} : LET c == node[candidate] IN
       /\ IsCandidate(candidate) /\ c.term = After.term /\ \A e \in elected : e[1] # c.term
       /\ LastTermOf(c) # -1 /\ LastTermOf(Before) # -1
       => /\ LastTermOf(c) >= LastTermOf(Before)
          /\ LastTermOf(c) = LastTermOf(Before) => LastIndex(c) >= LastIndex(Before)]_node

\* A leader raises its match index for a follower only to an entry that the follower stores durably.
MatchIsStored ==
  [][After.role = "leader" /\ After.match # Before.match => \A peer \in Nodes \ {Actor} :
       \A index \in {After.match[peer]} : LET d == node[peer].durable IN
         \* A follower in a later term may have replaced the entry since it answered.
         index # None /\ index # Before.match[peer] /\ d.term <= After.term /\ peer \in AllMembers(After) =>
           /\ index <= LastIndex(d)
           /\ Retains(d, index) /\ Retains(After, index) => EntryAt(d, index).term = EntryAt(After, index).term]_node

\* Only a voter becomes leader, or a former voter that does not know its removal to be committed.
OnlyVotersLead ==
  [][WinsElection /\ ~(/\ \E m \in memberships : Actor \in AllVoters(m)
                       /\ \E k \in CommitIndex(Before) + 1..LastIndex(Before) : EntryAt(Before, k).value = 0)
       => Actor \in AllVoters(Before) \cup AllVoters(After)]_node

\* A leader appends a change of the voters only after all earlier ones are committed.
OnePendingChange ==
  [][After.role = "leader" /\ ~Restarts =>
       \A index \in Written : MayChangeVoters(index) /\ EntryAt(After, index).term = After.term =>
         \A pendingIndex \in Len(committed') + 1..index - 1 : ~MayChangeVoters(pendingIndex)]_node

\* A leader uses an uncommitted single-server change only after it has committed an entry of its own term.
ChangeFollowsOwnCommit ==
  [][\A index \in {After.configIndex} :
       /\ After.role = "leader" /\ After.voters # Before.voters /\ ~IsJoint(Before) /\ ~IsJoint(After)
       /\ index > Len(committed') /\ Retains(After, index) /\ EntryAt(After, index).term = After.term
       => \E k \in 1..Len(committed') : committed'[k].term \in {After.term, -1}]_node

\* Every quorum of a configuration shares a voter with every quorum of the next.
QuorumsIntersect ==
  [][/\ Before.role = "leader" /\ After.term = Before.term /\ ~Restarts
     /\ ChangesMembership /\ IsConfigured(Before) /\ IsConfigured(After)
     /\ After.configIndex > Before.configIndex /\ TakesOneChange
     => \A index \in {After.configIndex}, oldQuorum \in SUBSET AllVoters(Before) :
          \A newQuorum \in {AllVoters(After) \ oldQuorum} :
            IsQuorumOf(Before, oldQuorum) => ~IsQuorumOf(After, newQuorum)]_node

\* All nodes derive the same membership from an entry.
ConfigurationAgreement ==
  [][HasLoggedConfiguration(After) /\ ChangesConfiguration =>
       \A index \in {After.configIndex} : \A other \in configurations :
         other.index = index /\ other.term = ConfigurationOf(node[event.node])'.term =>
           MembershipOf(After) = other.membership]_node

\* A node stops using a configuration whose entry is truncated from its log.
ConfigurationReverts ==
  [][\A index \in {After.configIndex} :
       index = Before.configIndex /\ Retains(Before, index) /\ EntryAt(Before, index).change /\ index > After.base
         => IF index <= LastIndex(After) THEN EntryAt(After, index).change
            ELSE index <= Len(committed) /\ HoldsCommitted(Before, index)]_node

\* A node that has applied a write does not use a configuration that was replaced before that write.
ConfigurationKeepsUp ==
  [][Len(After.applied) > 0 /\ (After.applied # Before.applied \/ ChangesConfiguration) =>
       \A later \in configurations :
         /\ later.index > After.configIndex /\ IsCommittedConfiguration(later)
         /\ \E k \in later.index + 1..Len(committed') : committed'[k].value = After.applied[Len(After.applied)]
         => MembershipOf(After) = later.membership]_node

-----------------------------------------------------------------------------
\* An entry that is marked as a change is committed. Without such marks, some rules hold vacuously.
GoalCommittedChange == \E k \in 1..Len(committed) : committed[k].term # -1 /\ committed[k].change

\* If no run reaches this, VotesForLaterLog holds vacuously.
CandidateShown == \E n \in Nodes : IsCandidate(n)
=============================================================================
