-------------------------- MODULE RecordedReplication --------------------------
(***************************************************************************)
(* Adapts Replication for checking the steps of running replicas; see      *)
(* ReplicationStep.                                                        *)
(*                                                                         *)
(* Replication drops a message from the network once no response to it can *)
(* matter, which its operator Useful decides. A real network still         *)
(* delivers it, so a replica may, for example, send a promise to a         *)
(* candidate that gave up long ago. Under a cfg with                       *)
(* `Useful <- [GroupPruning] NotExpired`, only expired lease messages are  *)
(* dropped.                                                                *)
(***************************************************************************)
EXTENDS Replication

\* A request for a lease ("renew") or its answer ("grant") expires when `left`,
\* the number of ticks that remain of that lease, reaches 0. Other messages
\* never expire.
NotExpired(m) == m.type \in {"renew", "grant"} => m.left > 0

\* Empty values for constants that a cfg leaves unused or a recording supplies.
EmptySet == {}
EmptyFunction == <<>>
===============================================================================
