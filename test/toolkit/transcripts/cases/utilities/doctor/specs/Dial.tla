---- MODULE Dial ----
EXTENDS Sequences
VARIABLE digits
Init == digits = <<>>
Next == digits' = Append(digits, 1)
====
