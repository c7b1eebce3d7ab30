# pnpm rejects install scripts that are not listed here. Only the triad store uses this package.
allowBuilds:
  classic-level: false
