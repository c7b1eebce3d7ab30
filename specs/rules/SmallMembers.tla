---------------------------- MODULE SmallMembers ----------------------------
(* A compact Raft with changing members and delayed fsync, which validates  *)
(* RaftMembershipRules. A configuration takes effect when it is appended,   *)
(* as in Ongaro's thesis, or when it is applied, as in etcd. As in          *)
(* SmallRaft, a node reads a peer's state instead of its messages. Each     *)
(* term has one candidate, since SmallRaft covers split votes.              *)
(*                                                                          *)
(* A node's state is in entries, which includes those of its snapshot, and  *)
(* in appliedIndex. Shown derives the other fields of its view.             *)
EXTENDS RaftMembershipRules

CONSTANTS EffectiveWhen,                     \* "appended" or "applied"
          Initial, Targets,                  \* the first membership, and those that a leader may propose
          FirstCandidate, SecondCandidate,   \* for the terms 1 and 2
          Delaying, Restarting, Compacting,  \* the nodes that delay their fsync, or take these steps
          MaxIndex

history == <<leaders, elected, longestApplied, committed, committedIn, memberships, committedUnder, configurations>>
vars == <<node, now, event, acknowledged, history>>

AllThree == OnlyVoters({"a", "b", "c"})
Shrinking == {OnlyVoters({"a", "b"}), OnlyVoters({"a"})}
WithLearner == [OnlyVoters({"a", "b"}) EXCEPT !.learners = {"c"}]
Swapping == {[OnlyVoters({"a", "c"}) EXCEPT !.outgoingVoters = {"a", "b"}], OnlyVoters({"a", "c"})}
WithWitness == [AllThree EXCEPT !.witnesses = {"c"}]

Max(set) == CHOOSE x \in set : \A y \in set : y <= x
TermAt(entries, k) == IF k \in 1..Len(entries) THEN entries[k].term ELSE 0
LastTerm(s) == TermAt(s.entries, Len(s.entries))
ChangesIn(s, indexes) == {k \in indexes : s.entries[k].change}
IsWitness(n) == n \in Initial.witnesses
NoIndexes == [n \in Nodes |-> None]

Persisted(s) == [term |-> s.term, vote |-> s.vote, commit |-> s.commit, entries |-> s.entries,
                 base |-> s.base, log |-> SubSeq(s.entries, s.base + 1, Len(s.entries))]

Shown(n, s) ==
  LET appliedIndex == IF EffectiveWhen = "appended" THEN s.commit ELSE s.appliedIndex
      index == Max({0} \cup ChangesIn(s, 1..IF EffectiveWhen = "appended" THEN Len(s.entries) ELSE appliedIndex))
      m == IF index = 0 THEN Initial ELSE s.entries[index].membership
      writes == SelectSeq([k \in 1..appliedIndex |-> s.entries[k].value], LAMBDA v : v # 0)
  IN [term |-> s.term, role |-> s.role, vote |-> s.vote, commit |-> s.commit, entries |-> s.entries,
      base |-> s.base, log |-> Persisted(s).log, appliedIndex |-> appliedIndex, applied |-> writes,
      configIndex |-> index, voters |-> m.voters, outgoingVoters |-> m.outgoingVoters,
      learners |-> m.learners, witnesses |-> m.witnesses, next |-> NoIndexes, match |-> NoIndexes,
      durable |-> IF n \in Delaying THEN s.durable ELSE Persisted(s)]

Init ==
  /\ LET empty == [term |-> 0, vote |-> None, commit |-> 0, entries |-> <<>>, base |-> 0]
     IN node = [n \in Nodes |->
          Shown(n, [term |-> 0, role |-> "follower", vote |-> None, commit |-> 0, entries |-> <<>>,
                    base |-> 0, appliedIndex |-> 0, durable |-> Persisted(empty)])]
  /\ now = 0 /\ event = [kind |-> "start", node |-> None] /\ acknowledged = {}
  /\ leaders = leadersInit /\ elected = electedInit /\ longestApplied = longestAppliedInit
  /\ committed = committedInit /\ committedIn = committedInInit /\ memberships = membershipsInit
  /\ committedUnder = committedUnderInit /\ configurations = configurationsInit

Observe(kind, n, view) ==
  /\ node' = [node EXCEPT ![n] = view]
  /\ now' = now /\ event' = [kind |-> kind, node |-> n]
  /\ acknowledged' = acknowledged \cup {view.applied[i] : i \in 1..Len(view.applied)}
  /\ leaders' = leadersNext /\ elected' = electedNext /\ longestApplied' = longestAppliedNext
  /\ committed' = committedNext /\ committedIn' = committedInNext /\ memberships' = membershipsNext
  /\ committedUnder' = committedUnderNext /\ configurations' = configurationsNext
Become(n, s) == Observe("deliver", n, Shown(n, s))

Follow(s, term) == [s EXCEPT !.term = term, !.role = "follower", !.vote = IF term = s.term THEN @ ELSE None]

\* A voter whose removal is not committed may be the only one that can win (section 4.2.2).
MayCampaign(n, s) ==
  /\ n \in AllVoters(s) \/ (s.configIndex > s.commit /\ n \in Initial.voters)
  /\ ChangesIn(s, s.appliedIndex + 1..s.commit) = {}

Campaign(n, term) == LET s == node[n] IN
  /\ s.term < term /\ MayCampaign(n, s)
  /\ Become(n, [s EXCEPT !.term = term, !.role = "candidate", !.vote = n])

\* A candidate that asked before its term was durable could use the vote again with a shorter log.
Vote(n, m) == LET s == node[n]  c == node[m] IN
  /\ c.role = "candidate" /\ c.durable.term = c.term /\ c.term > s.term /\ n \in AllVoters(c)
  /\ LastTerm(c) > LastTerm(s) \/ (LastTerm(c) = LastTerm(s) /\ Len(c.entries) >= Len(s.entries))
  /\ Become(n, [Follow(s, c.term) EXCEPT !.vote = m])

Win(n) == LET s == node[n] IN
  /\ s.role = "candidate" /\ s.durable.term = s.term
  /\ IsQuorumOf(s, {m \in Nodes : node[m].durable.term = s.term /\ node[m].durable.vote = n})
  /\ Become(n, [s EXCEPT !.role = "leader"])

Extend(n, value, membership) == LET s == node[n] IN
  /\ s.role = "leader" /\ Len(s.entries) < MaxIndex
  /\ Become(n, [s EXCEPT !.entries = Append(@, [term |-> s.term, value |-> value,
                                                change |-> value = 0, membership |-> membership])])

\* A second write in a row would reach nothing new.
Propose(n) == LET s == node[n] IN
  /\ LastTerm(s) = s.term /\ s.term > 0 => s.entries[Len(s.entries)].change
  /\ Extend(n, 10 * s.term + Len(s.entries), Initial)

IsOneChange(old, new) ==
  IF IsJoint(old) THEN ~IsJoint(new) /\ new.voters = old.voters
  ELSE IF IsJoint(new) THEN new.outgoingVoters = old.voters
  ELSE Cardinality((old.voters \ new.voters) \cup (new.voters \ old.voters)) = 1

ProposeChange(n, m) == LET s == node[n] IN
  /\ IsOneChange(s, m)
  /\ ChangesIn(s, s.appliedIndex + 1..Len(s.entries)) = {}
  /\ EffectiveWhen = "appended" => TermAt(s.entries, s.commit) = s.term
  /\ Extend(n, 0, m)

\* The entries of the leader l as n stores them, unless it has them already.
Received(n, l, k) ==
  IF k = 0 \/ TermAt(node[n].entries, k) = l.entries[k].term THEN node[n].entries
  ELSE [i \in 1..k |-> IF IsWitness(n) THEN [l.entries[i] EXCEPT !.value = 0] ELSE l.entries[i]]

\* A batch may have several changes, and a follower that is behind the leader's log gets its snapshot.
Replicate(n, m) == LET s == node[n]  l == node[m] IN
  /\ l.role = "leader" /\ l.term >= s.term
  /\ IF l.base > 0 /\ TermAt(s.entries, l.base) # l.entries[l.base].term
     THEN Become(n, [Follow(s, l.term) EXCEPT !.entries = Received(n, l, l.base), !.base = l.base,
                                              !.commit = l.base, !.appliedIndex = l.base])
     ELSE Become(n, [Follow(s, l.term) EXCEPT !.entries = Received(n, l, Len(l.entries)),
                                              !.commit = Max({@, l.commit})])

Commit(n, k) == LET s == node[n] IN
  /\ s.role = "leader" /\ k > s.commit /\ TermAt(s.entries, k) = s.term
  /\ LET Acknowledges(peer) == peer.term = s.term /\ TermAt(peer.entries, k) = s.term
     IN IsQuorumOf(s, {m \in Nodes : Acknowledges(node[m].durable)})
  /\ Become(n, [s EXCEPT !.commit = k])

\* Commit does not need the match index, so the leader shows it only until its next step.
Confirm(n, m) == LET s == node[n]  stored == node[m].durable IN
  /\ s.role = "leader" /\ stored.term = s.term /\ LastTerm(stored) = s.term
  /\ Observe("deliver", n, [s EXCEPT !.match[m] = Len(stored.entries)])

Apply(n) == LET s == node[n] IN s.appliedIndex < s.commit /\ Become(n, [s EXCEPT !.appliedIndex = s.commit])

Compact(n) == LET s == node[n] IN s.base < s.appliedIndex /\ Become(n, [s EXCEPT !.base = s.appliedIndex])

Flush(n) == LET s == node[n] IN s.durable # Persisted(s) /\ Become(n, [s EXCEPT !.durable = Persisted(s)])

Restart(n) == LET d == node[n].durable IN
  /\ node[n].term > 0
  /\ Observe("restart", n, Shown(n, [term |-> d.term, role |-> "follower", vote |-> d.vote, commit |-> d.commit,
                                     entries |-> d.entries, base |-> d.base, appliedIndex |-> d.base, durable |-> d]))

Next ==
  \/ Campaign(FirstCandidate, 1) \/ Campaign(SecondCandidate, 2)
  \/ \E n \in {FirstCandidate, SecondCandidate} :
       \/ Win(n) \/ Propose(n)
       \/ \E m \in Targets : ProposeChange(n, m)
       \/ \E k \in 1..MaxIndex : Commit(n, k)
       \/ \E peer \in Nodes \ {n} : Vote(peer, n) \/ Replicate(peer, n)
       \/ \E peer \in Delaying \ {n} : Confirm(n, peer)
  \/ \E n \in Nodes : Apply(n)
  \/ \E n \in Delaying : Flush(n)
  \/ \E n \in Compacting : Compact(n)
  \/ \E n \in Restarting : Restart(n)

Spec == Init /\ [][Next]_vars

\* For `reach`: the situations in which a naive rule would raise a false alarm.
SkippedConfiguration == Cardinality(ChangesIn(After, Before.configIndex + 1..After.configIndex)) > 1
RevertedConfiguration == ~Restarts /\ After.configIndex < Before.configIndex
RemovedLeader == \E n \in Leaders : n \notin AllVoters(node[n])
LostTerm == After.term < Before.term

\* No step depends on the previous event.
WithoutEvent == <<node, acknowledged, history>>
=============================================================================
