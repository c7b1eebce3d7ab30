export interface Order {
  readonly paid: number;
  readonly refunded: number;
  readonly isDisputed: boolean;
  readonly note: string;
}

export const initial: Order = { paid: 0, refunded: 0, isDisputed: false, note: '' };

export function pay(order: Order): Order | undefined {
  if (order.paid === 2) return undefined;
  return { ...order, paid: order.paid + 1 };
}

/** Refunds one instalment. */
export function refund(order: Order): Order | undefined {
  if (order.isDisputed) {
    return {
      ...order,
      note: 'A refund was requested during a dispute, and awaits the decision of the bank.',
    };
  }
  if (order.refunded === order.paid) return undefined;
  return {
    ...order,
    refunded: order.refunded + 1,
    note: 'A part of the payment was refunded to the card.',
  };
}
