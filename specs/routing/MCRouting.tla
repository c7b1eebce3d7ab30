------------------------------ MODULE MCRouting ------------------------------
\* The root module for the finite models of Routing, in which a router with a
\* stale or empty cache sends requests while groups split. Each cfg sets the
\* bounds.
EXTENDS Routing
=============================================================================
