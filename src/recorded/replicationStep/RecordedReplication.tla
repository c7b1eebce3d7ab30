-------------------------- MODULE RecordedReplication --------------------------
(***************************************************************************)
(* Adapts Replication for checking the steps of running replicas; see      *)
(* ReplicationStep.                                                        *)
(*                                                                         *)
(* Replication drops a message once no response to it can matter. A real   *)
(* network still delivers it, so a replica may, for example, send a        *)
(* promise to a candidate that gave up long ago. With StillThere in place  *)
(* of Useful, messages stay in the network, except for expired lease       *)
(* messages.                                                               *)
(***************************************************************************)
EXTENDS Replication

StillThere(m) == m.type \in {"renew", "grant"} => m.left > 0

\* Empty values for constants that a cfg leaves unused or a recording supplies.
Nobody == {}
NoFunction == <<>>
===============================================================================
