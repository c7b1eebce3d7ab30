----------------------- MODULE MCMembershipCombinations -----------------------
(***************************************************************************)
(* Constants that only the generated models of Membership use.             *)
(***************************************************************************)
EXTENDS MCMembership

\* Like Healing, but whichever healer wins, no replica returns after it was
\* left out.  Membership assumes that: such a replica may lack slots that the
\* others have dropped, and NeededInv would be false.
HealingWithNewMembers ==
  [Healing EXCEPT !["back"].members = {"a", "d", "e"}]
===============================================================================
