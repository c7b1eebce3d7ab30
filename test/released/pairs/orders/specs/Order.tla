---- MODULE Order ----
VARIABLES status, charged

Init == status = "new" /\ charged = FALSE
Pay == status = "new" /\ status' = "paid" /\ charged' = TRUE
Ship == status = "paid" /\ status' = "shipped" /\ UNCHANGED charged
Cancel == status \in {"new", "paid"} /\ status' = "cancelled" /\ charged' = FALSE
Next == Pay \/ Ship \/ Cancel

ShippedIsCharged == status = "shipped" => charged
====
