export const enum Page {
  Address = 1,
  Payment,
  Review,
}
