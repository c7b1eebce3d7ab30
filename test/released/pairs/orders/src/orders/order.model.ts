export enum Status {
  New = 'new',
  Paid = 'paid',
  Shipped = 'shipped',
  Cancelled = 'cancelled',
}

export interface Order {
  status: Status;
  charged: boolean;
}
