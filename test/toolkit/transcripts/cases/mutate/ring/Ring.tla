---- MODULE Ring ----
EXTENDS Naturals
VARIABLE n
Init == n = 0
Turn == n' = <<1, 2, 0>>[
  n + 1]
Next == Turn
Small == n < 3
====
