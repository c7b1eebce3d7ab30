----------------------- MODULE MCMembershipCombinations -----------------------
(***************************************************************************)
(* Constant values that are used only by the models of Membership that are *)
(* generated from the `combinations` in models.json.                       *)
(***************************************************************************)
EXTENDS MCMembership

\* Like Healing, except that a removed replica never returns, whichever of the
\* competing changes wins. Membership assumes this: a returning replica could
\* lack slots that the others have dropped, which would violate NeededInv.
HealingWithNewMembers ==
  [Healing EXCEPT !["back"].members = {"a", "d", "e"}]
===============================================================================
