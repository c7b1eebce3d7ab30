import { Order, Status } from './order.model';

const cancellable = new Set([Status.New, Status.Paid]);

export function pay(order: Order): Order | undefined {
  return order.status === Status.New ? { status: Status.Paid, charged: true } : undefined;
}

export function ship(order: Order): Order | undefined {
  return order.status === Status.Paid ? { ...order, status: Status.Shipped } : undefined;
}

export function cancel(order: Order): Order | undefined {
  return cancellable.has(order.status) ? { status: Status.Cancelled, charged: false } : undefined;
}
