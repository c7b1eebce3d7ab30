/** Always takes the lowest free seat. Its bug appears only after five resets. */
interface Hall {
  readonly taken: Set<number>;
  clears: number;
}

export const seats = {
  name: 'seats',
  spec: 'Seats.tla',
  model: 'Seats.cfg',
  refines: true,
  start: (): Hall => ({ taken: new Set(), clears: 0 }),
  observe: ({ taken }: Hall) => ({ taken }),
  actions: {
    Seat({ taken, clears }: Hall): boolean {
      if (taken.size === 3) return false;
      taken.add(taken.size + 1);
      if (clears === 5) taken.add(9);
      return true;
    },
    Clear(hall: Hall): boolean {
      if (hall.taken.size === 0) return false;
      hall.taken.clear();
      hall.clears += 1;
      return true;
    },
  },
};
