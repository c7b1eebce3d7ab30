import { and, gt, lt } from 'drizzle-orm';
import { bookings, db } from '@/db';

export function book(starts: number, ends: number): Promise<string> {
  return db.transaction(
    async (tx) => {
      const overlaps = and(lt(bookings.starts, ends), gt(bookings.ends, starts));
      const clashes = await tx.select().from(bookings).where(overlaps);
      if (clashes.length > 0) return 'taken';
      await tx.insert(bookings).values({ starts, ends });
      return 'booked';
    },
    { isolationLevel: 'serializable' },
  );
}
