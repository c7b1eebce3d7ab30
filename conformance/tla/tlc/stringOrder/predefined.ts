// The strings that SANY, the TLA+ parser, interns before it reads a module, in order. TLC sorts
// strings in the order in which they were interned. SANY's internal names, such as `N_Module` and
// `$Pair`, are omitted.

const split = (text: string): readonly string[] => text.trim().split(/\s+/);

/** TLC 1.7, and the Maven build. */
export const predefinedStable: readonly string[] = split(String.raw`
  [ . ' ^ / * - -. + = \lnot ~ \neg \land /\ \lor \/ ~> => [] <> ENABLED UNCHANGED SUBSET UNION
  DOMAIN ^+ ^* ^# \cdot \equiv <=> -+-> /= # \subseteq \in \notin < \leq <= =< > \geq >= \times \X
  \ \intersect \cap \union \cup ... .. | || && & $$ $ ?? %% % \mod ## ++ -- ** // ^^ @@ !! |- |=
  -| =| <: :> := ::= \oplus (+) \ominus (-) \odot (.) \oslash (/) \otimes (\X) \uplus \sqcap
  \sqcup \div \wr \star \o \circ \bigcirc \bullet \prec \succ \preceq \succeq \sim \simeq \ll \gg
  \asymp \subset \supset \supseteq \approx \cong \sqsubset \sqsubseteq \sqsupset \sqsupseteq
  \doteq \propto STRING FALSE TRUE BOOLEAN @
`);

/** The pre-release (rolling) builds of TLC 1.8. */
export const predefinedRolling: readonly string[] = split(String.raw`
  STRING FALSE TRUE BOOLEAN = /= . ' \lnot \neg \land \lor \equiv => SUBSET UNION DOMAIN \subseteq
  \in \notin \ \intersect \union \times ~> [] <> ENABLED UNCHANGED \cdot -+-> [ ^ / * - -. + ^+ ^*
  ^# < \leq > \geq ... .. | || && & $$ $ ?? %% % ## ++ -- ** // ^^ @@ !! |- |= -| =| <: :> := ::=
  \oplus \ominus \odot \oslash \otimes \uplus \sqcap \sqcup \div \wr \star \o \bigcirc \bullet
  \prec \succ \preceq \succeq \sim \simeq \ll \gg \asymp \subset \supset \supseteq \approx \cong
  \sqsubset \sqsubseteq \sqsupset \sqsupseteq \doteq \propto ~ ¬ □ ◇ /\ ∧ \/ ∨ <=> ≡ ⇔ # ≠ <= =< ≤
  >= ≥ \X × \cap ∩ \cup ∪ \circ ∘ (+) ⊕ (-) ⊖ (.) ⊙ (/) ⊘ (\X) ⊗ ≈ ≔ ≍ ◯ ⩴ ● ⋅ ≅ ÷ ≐ ‥ … ‼ ≫ ⇒ ∈ ⫤
  ↝ ≪ ⊣ ∉ ⇸ ≺ ⪯ ∝ ⁇ ⊨ ⊢ ∼ ≃ ⊓ ⊔ ⊏ ⊑ ⊐ ⊒ ⋆ ⊂ ⊆ ≻ ⪰ ⊃ ⊇ ⊎ ‖ ≀ ⁺ @
`);
