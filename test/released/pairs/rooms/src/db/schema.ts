import { integer, pgTable, serial } from 'drizzle-orm/pg-core';

export const bookings = pgTable('bookings', {
  id: serial().primaryKey(),
  starts: integer().notNull(),
  ends: integer().notNull(),
});
