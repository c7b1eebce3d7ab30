---- MODULE Inbox ----
\* As Quint compiles a variant without a payload.
EXTENDS Apalache, Variants
VARIABLE inbox
Closed == Variant("Closed", [tag |-> "UNIT"])
Init == inbox = Closed
Next == inbox' := IF VariantTag(inbox) = "Closed" THEN Variant("Open", <<>>) ELSE Closed
NeverOpen == VariantTag(inbox) = "Closed"
====
