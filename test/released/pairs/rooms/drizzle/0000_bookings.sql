CREATE TABLE "bookings" (
  "id" serial PRIMARY KEY NOT NULL,
  "starts" integer NOT NULL,
  "ends" integer NOT NULL
);
--> statement-breakpoint
CREATE INDEX "bookings_starts" ON "bookings" USING btree ("starts");
