afterEach(() => {
  vi.useRealTimers();
});
