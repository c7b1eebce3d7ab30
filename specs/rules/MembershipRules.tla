--------------------------- MODULE MembershipRules ---------------------------
(* Who belongs to a cluster, whatever the protocol. RaftMembershipRules and *)
(* LogMembershipRules share it. Their cfgs replace the rules that assume    *)
(* fixed members, so RaftRules and LogRules keep their names and variables, *)
(* and a cluster with fixed members pays nothing.                           *)
(*                                                                          *)
(* View fields: the sets voters, outgoingVoters, learners and witnesses.    *)
(* A node that has no configuration yet shows no voters.                    *)
EXTENDS AppliedRules

VARIABLE memberships  \* the memberships that any node has shown

MembershipOf(s) ==
  [voters |-> s.voters, outgoingVoters |-> s.outgoingVoters, learners |-> s.learners, witnesses |-> s.witnesses]

\* These take a membership or a view.
IsConfigured(m) == m.voters # {}
IsJoint(m) == m.outgoingVoters # {}
AllVoters(m) == m.voters \cup m.outgoingVoters
AllMembers(m) == AllVoters(m) \cup m.learners \cup m.witnesses
IsQuorumOf(m, nodes) ==
  /\ 2 * Cardinality(nodes \cap m.voters) > Cardinality(m.voters)
  /\ IsJoint(m) => 2 * Cardinality(nodes \cap m.outgoingVoters) > Cardinality(m.outgoingVoters)

ChangesMembership == MembershipOf(After) # MembershipOf(Before)
ShownMemberships == {MembershipOf(node[n]) : n \in {n \in Nodes : IsConfigured(node[n])}}

membershipsInit == ShownMemberships
membershipsNext == IF IsConfigured(After) /\ ChangesMembership
                   THEN memberships \cup {MembershipOf(After)} ELSE memberships

\* A witness may receive entries before it learns its role, and retains them after a promotion.
MayLackValues(n) == \E m \in memberships : n \in m.witnesses
\* A witness has no state machine, and a removed node no longer needs one.
MayDiscardState == MayLackValues(event.node)' \/ Actor \notin AllMembers(After)

-----------------------------------------------------------------------------
\* A member does not undo an applied write, except by restarting.
AppliedGrowsAtMembers == [][~Restarts /\ ~MayDiscardState => Len(After.applied) >= Len(Before.applied)]_node

\* A node that has only ever been a witness applies no write.
WitnessesApplyNothing ==
  [][/\ Actor \in After.witnesses
     /\ \A m \in memberships : Actor \in AllMembers(m) => Actor \in m.witnesses
     => Len(After.applied) <= Len(Before.applied)]_node

-----------------------------------------------------------------------------
\* Every member that is not a witness has applied a write.
AppliedAtAllMembers ==
  \E m \in ShownMemberships : \A n \in AllMembers(m) \ m.witnesses : Len(node[n].applied) > 0

\* All voters of a new membership use it.
GoalCompletedChange ==
  /\ ~Restarts /\ IsConfigured(Before) /\ IsConfigured(After) /\ ChangesMembership /\ ~IsJoint(After)
  /\ \A n \in After.voters : MembershipOf(node'[n]) = MembershipOf(After)

\* A node leaves a joint configuration for its new voters.
GoalLeftJointConfiguration == IsJoint(Before) /\ ~IsJoint(After) /\ After.voters = Before.voters

\* Some rules and goals apply only to a cluster that has reached one of these.
ChangedMembership == Cardinality(memberships) > 1
JointConfiguration == \E m \in memberships : IsJoint(m)
WitnessConfigured == \E m \in memberships : m.witnesses # {}
=============================================================================
