import { Page } from '~/shared/pages';

export interface Wizard {
  page: Page;
  sent: boolean;
  isExpress: boolean;
  canEdit: boolean;
}

export const initial: Wizard = { page: Page.Address, sent: false, isExpress: false, canEdit: true };

export function forward(state: Wizard): Wizard | undefined {
  if (state.page === Page.Review) return undefined;
  if (state.isExpress) return { ...state, page: Page.Review };
  return { ...state, page: state.page + 1 };
}

export function back(state: Wizard): Wizard | undefined {
  if (state.sent || state.page === Page.Address) return undefined;
  return { ...state, page: state.page - 1 };
}

export function send(state: Wizard): Wizard | undefined {
  if (state.sent || state.page !== Page.Review) return undefined;
  return { ...state, sent: true, canEdit: false };
}
