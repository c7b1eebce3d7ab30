-------------------------- MODULE MCPaxosGroupDeposed --------------------------
(***************************************************************************)
(* The smallest model of PaxosGroup in which two leaders are alive. a is   *)
(* cut off while it holds a lease, and c elects b. A client writes through *)
(* b, and then reads from either leader. The members do not change.        *)
(*                                                                         *)
(* Nothing in the schedule makes b wait for a's lease. So code that does   *)
(* not wait lets a answer the read without the write.                      *)
(***************************************************************************)
EXTENDS MCPaxosGroup

\* The values for Plan, Renewing and Cut. a reaches only its clients.
NoChange == <<>>
OnlyB == {"b"}
IsolateA == {"a"} \X {"b", "c"} \cup {"b", "c"} \X {"a"}

\* The election, the write and the read follow each other, and b renews only for
\* the read. The old lease may expire at any time.
DeposedSchedule ==
  /\ InOrder(<<logBallot["c"] = 12, IsInvoked("put1"), calls["put1"].status = "ok",
               IsInvoked("read1")>>)
  /\ ~IsLogged("a", "put1")
  /\ HasRenewed(12) => IsInvoked("read1")
  /\ commit["c"] = 0

\* b has a quorum for the write, but may not commit while a could answer a read.
WaitsForOldLease ==
  Serving("a") /\ log["b"] # <<>> /\ Holders("b", Len(log["b"])) = {"b", "c"}

ReadsFromSuccessor == Serving("b") /\ Returns("read1", "put1")
================================================================================
