export const neverEnabledMessage = (action: string, scope = 'this model'): string =>
  `${action}: never enabled in ${scope}, so its code was not tested`;
