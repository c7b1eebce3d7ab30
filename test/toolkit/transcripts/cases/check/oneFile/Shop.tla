---- MODULE Shop ----
EXTENDS Stock
Spec ≜ Init ∧ □[Next]_⟨level, log⟩
Low ≜ ∧ level ∈ ℕ
      ∧ ∀ i ∈ 1‥Len(log) : log[i] = "a" ∧ level ≤ Max \* x ≤ y
====
---- MODULE Stock ----
EXTENDS Naturals, Sequences
CONSTANT Max
VARIABLES log, level
Init ≜ level = 0 ∧ log = ⟨⟩
Add(n) ≜ ∧ ∨ level ≤ 1
           ∨ level = 2
         ∧ level' = level + n
         ∧ log' = log ∘ ⟨"a"⟩
Never ≜ level ≥ 9 ∧ UNCHANGED ⟨level, log⟩
Next ≜ Never ∨ ∃ n ∈ {1, 2} : Add(n)
====
---- CONFIG Shop ----
SPECIFICATION Spec
CONSTANT Max = 3
INVARIANT Low
CHECK_DEADLOCK FALSE
====
