export interface Router {
  /** By preference. */
  readonly regions: readonly string[];
  readonly target: string;
  readonly spare: string;
}

export function drain(router: Router): Router | undefined {
  if (router.target !== 'none') return undefined;
  if (process.env['AUDIT'] === 'on') throw new Error('the audit log is not open');
  return { ...router, target: 'drained' };
}

export function route(router: Router, region: string): Router | undefined {
  return router.target === 'none' ? { ...router, target: region, spare: region } : undefined;
}

export function reset(router: Router): Router | undefined {
  if (router.target === 'none') return undefined;
  return { ...router, target: 'none', spare: router.regions[0] };
}
