---------------------------- MODULE MCDeployment ----------------------------
\* The root module for the finite models of Deployment, in which nodes are
\* upgraded and rolled back. Each cfg sets the number of nodes and formats.
EXTENDS Deployment
=============================================================================
