# Makes the program that replaces this shell receive SIGINT while it loads.
cat > interrupt.mjs <<'END'
export function resolve(specifier, context, next) {
  if (specifier.endsWith('runCommandLine.js')) process.kill(process.pid, 'SIGINT');
  return next(specifier, context);
}
END
export NODE_OPTIONS='--no-warnings --loader ./interrupt.mjs'
