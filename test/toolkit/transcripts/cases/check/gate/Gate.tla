---- MODULE Gate ----
VARIABLE latch
L == INSTANCE Latch
Init == latch = "down"
Next == L!Toggle
Known == latch \in {"up", "down"}
====
