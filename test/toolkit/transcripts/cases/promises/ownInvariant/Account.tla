---- MODULE Account ----
EXTENDS Settlement
CONSTANT Prepay
NextWithPrepay == debt + Prepay >= 0
====
