---- MODULE Count ----
EXTENDS Naturals
(* --algorithm count
variable x = 0;
begin
  Up: while x < 3 do x := x + 1; end while;
end algorithm; *)
====
