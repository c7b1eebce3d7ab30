/** Has five bugs. That of `Light` shows in every state, and the other actions have two each. */
export interface Shop {
  readonly stock: number;
  readonly sold: number;
  readonly open: boolean;
  readonly lit: boolean;
}

export const shop = {
  name: 'shop',
  spec: 'Shop.tla',
  model: 'Shop.cfg',
  init: (): Shop => ({ stock: 0, sold: 0, open: false, lit: false }),
  view: (state: Shop) => ({ ...state }),
  actions: {
    Light: (state: Shop): Shop => ({ ...state }),
    Toggle: (state: Shop): Shop => ({ ...state, open: !state.open }),
    Restock: (state: Shop): Shop => ({ ...state, stock: state.stock + 1 }),
    Sell(state: Shop): Shop | undefined {
      const { stock, sold, open } = state;
      if (!open || stock === 0 || sold === 3) return undefined;
      return { ...state, stock: stock === 3 ? 0 : stock - 1, sold: sold === 2 ? 0 : sold + 1 };
    },
  },
};
