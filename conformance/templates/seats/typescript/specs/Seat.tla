-------------------------------- MODULE Seat --------------------------------
(* Clients compete for one seat.  Its holder, and no one else, has a ticket. *)
CONSTANT Clients
VARIABLES holder, tickets

Init == holder = "nobody" /\ tickets = {}

Book(c) == holder = "nobody" /\ holder' = c /\ tickets' = tickets \cup {c}
Cancel(c) == holder = c /\ holder' = "nobody" /\ tickets' = tickets \ {c}

Next == \E c \in Clients : Book(c) \/ Cancel(c)

TicketInv == tickets = {holder} \ {"nobody"}
=============================================================================
