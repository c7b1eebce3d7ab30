---- MODULE Memo ----
(* p-memoize's README, for one key: concurrent calls share one execution, its value is cached until
   the cache is cleared, and a rejection is not cached. A call that races with a clear need not
   cache its value, nor share its execution, so the model that clears has one caller. *)
CONSTANTS Callers, Features
VARIABLES got, executions, cached, cleared
vars == <<got, executions, cached, cleared>>
Init == got = [c \in Callers |-> "idle"] /\ executions = 0 /\ cached = FALSE /\ cleared = FALSE
Call(c) == /\ got[c] # "waiting"
           /\ got' = [got EXCEPT ![c] = IF cached THEN "value" ELSE "waiting"]
           /\ executions' = IF cached THEN 0 ELSE 1
           /\ UNCHANGED <<cached, cleared>>
Settle(r) == /\ executions = 1 /\ executions' = 0 /\ cleared' = FALSE
             /\ cached' \in {r = "value"} \cup IF cleared THEN {FALSE} ELSE {}
             /\ got' = [c \in Callers |-> IF got[c] = "waiting" THEN r ELSE got[c]]
Clear == /\ "clear" \in Features /\ cached /\ cached' = FALSE /\ cleared' = TRUE
         /\ UNCHANGED <<got, executions>>
Next == (\E c \in Callers : Call(c)) \/ (\E r \in {"value", "error"} : Settle(r)) \/ Clear
Spec == Init /\ [][Next]_vars
====
