------------------------- MODULE LogMembershipRules -------------------------
(* LogRules for changing members and for delayed fsync. A Paxos-style log   *)
(* may hand over to any set of acceptors at a decided slot, so the quorums  *)
(* of successive configurations need not intersect.                         *)
(*                                                                          *)
(* Further view fields: those of MembershipRules, configIndex, and durable, *)
(* a record of promised, base and decided. A witness may show 0 for a slot  *)
(* whose value it does not store.                                           *)
EXTENDS LogRules, MembershipRules

VARIABLE configurations  \* the decided memberships that any node has shown, each with its slot

IsValueOmitted(n, value) == value = 0 /\ MayLackValues(n)

ChosenWithValues ==
  IF After.decided = Before.decided /\ After.base = Before.base THEN chosen
  ELSE [k \in 1..(IF LastSlot(After) > Len(chosen) THEN LastSlot(After) ELSE Len(chosen)) |->
          LET known == IF k <= Len(chosen) THEN chosen[k] ELSE None
              value == DecidedAt(After, k)
          IN IF known # None /\ known # Unseen THEN known
             ELSE IF value = 0 /\ (MayLackValues(Actor) \/ Actor \in After.witnesses) THEN Unseen
             ELSE IF value # None THEN value
             ELSE IF k <= After.base THEN Unseen ELSE known]

HasDecided(s, k) == k <= s.base \/ DecidedAt(s, k) # None
HasDecidedConfiguration(s) == IsConfigured(s) /\ s.configIndex > 0 /\ HasDecided(s, s.configIndex)
ConfigurationOf(s) == [index |-> s.configIndex, membership |-> MembershipOf(s)]

configurationsInit == {ConfigurationOf(node[n]) : n \in {n \in Nodes : HasDecidedConfiguration(node[n])}}
configurationsNext ==
  IF HasDecidedConfiguration(After) THEN configurations \cup {ConfigurationOf(After)} ELSE configurations

-----------------------------------------------------------------------------
(* These replace the rules of LogRules whose names they begin with. *)

\* No two nodes decide different values in one slot, even at different times.
AgreementWithWitnesses ==
  \A n \in Nodes : LET s == node[n] IN
    \A slot \in s.base + 1..LastSlot(s) : LET value == s.decided[slot - s.base] IN
      value # None /\ ~IsValueOmitted(n, value) => value = chosen[slot]

\* A member forgets a decision only into a snapshot, or in a restart if it was not durable.
DecidedStaysDurably ==
  [][~MayDiscardState =>
       /\ \A slot \in After.durable.base + 1..LastSlot(Before.durable) :
            DecidedAt(Before.durable, slot) # None => DecidedAt(After.durable, slot) # None
       /\ ~Restarts => \A slot \in After.base + 1..LastSlot(Before) :
                         DecidedAt(Before, slot) # None => DecidedAt(After, slot) # None]_node

\* A node's promised ballot never decreases, except that a restart may take it back to its durable promise.
PromiseGrowsDurably ==
  [][/\ BallotAtMost(Before.durable.promised, After.durable.promised)
     /\ BallotAtMost(IF Restarts THEN Before.durable.promised ELSE Before.promised, After.promised)]_node

-----------------------------------------------------------------------------
\* All nodes derive the same membership from a decided slot.
ConfigurationAgreement ==
  [][HasDecidedConfiguration(After) =>
       \A slot \in {After.configIndex} : \A other \in configurations :
         other.index = slot => MembershipOf(After) = other.membership]_node
=============================================================================
