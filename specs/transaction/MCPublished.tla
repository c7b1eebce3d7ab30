---------------------------- MODULE MCPublished ----------------------------
\* The root module for the finite model of Published, in which two coordinators
\* run the same transaction and are expected to violate atomicity. The cfg sets
\* the bounds.
EXTENDS Published
=============================================================================
