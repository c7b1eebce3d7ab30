----------------------------- MODULE MCStreams -----------------------------
\* The root module for the finite model of Streams, in which a stream is read
\* while its table is written to and splits. The cfg sets the bounds.
EXTENDS Streams
=============================================================================
