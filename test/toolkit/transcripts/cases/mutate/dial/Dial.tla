---- MODULE Dial ----
EXTENDS Naturals
VARIABLE x
Values == 1..3
Init == x = 0
Put(v) == x' = v
Reset == x # 0 /\ x' = 0
Next == Reset \/ \E v \in Values : Put(v)
Spec == Init /\ [][Next]_x /\ WF_x(Reset)
Returns == []<>(x = 0)
====
