---- MODULE Limit ----
\* A design that takes only its bound from a file.
EXTENDS Naturals, Json
VARIABLE count
Max == JsonDeserialize("settings.json").max
Init == count = 0
Next == count' = (count + 1) % Max
Bounded == count < Max
====
