---- MODULE Failover ----
CONSTANT Regions
VARIABLES active, down

Best(up) == IF "west" \in up THEN "west" ELSE IF "east" \in up THEN "east" ELSE "central"

Init == active = "west" /\ down = {}
Fail(r) ==
  /\ r \notin down
  /\ down \cup {r} # Regions
  /\ down' = down \cup {r}
  /\ active' = IF r = active THEN Best(Regions \ down') ELSE active
Recover(r) == r \in down /\ down' = down \ {r} /\ UNCHANGED active
Next == \E r \in Regions : Fail(r) \/ Recover(r)

ActiveIsUp == active \notin down
====
