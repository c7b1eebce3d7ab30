---------------------------- MODULE AppliedRules ----------------------------
(* What a replicated state machine owes its clients, whatever the protocol. *)
(* RaftRules and LogRules share it. View field: applied, the clients'       *)
(* values that the node has applied, in order, including those of a         *)
(* snapshot.                                                                *)
EXTENDS ClusterRules

VARIABLE longestApplied  \* the longest list that any node has applied

StartsWith(list, prefix) ==
  Len(prefix) <= Len(list) /\ \A i \in 1..Len(prefix) : prefix[i] = list[i]

longestAppliedInit ==
  node[CHOOSE n \in Nodes : \A m \in Nodes : Len(node[m].applied) <= Len(node[n].applied)].applied
longestAppliedNext == IF Len(After.applied) > Len(longestApplied) THEN After.applied ELSE longestApplied

\* All nodes apply the same writes in the same order, also after a restart.
AppliedAgree == [][StartsWith(longestApplied', After.applied) /\ StartsWith(longestApplied', longestApplied)]_node

\* No write is applied twice.
AppliedOnce == [][\A i \in Len(longestApplied) + 1..Len(longestApplied') :
                    \A j \in 1..i - 1 : longestApplied'[i] # longestApplied'[j]]_node

\* A node does not undo an applied write, except by restarting.
AppliedGrows == [][~Restarts => Len(After.applied) >= Len(Before.applied)]_node

\* Every node has applied a write.
GoalAppliedEverywhere == \A n \in Nodes : Len(node[n].applied) > 0
=============================================================================
