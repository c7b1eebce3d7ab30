export const steps = {
  Up: (floor) => (floor < 3 ? floor + 1 : undefined),
  Down: (floor) => (floor > 0 ? floor - 1 : undefined),
};
