/** The project's own Oxlint rules. `.oxlintrc.json` says where each applies. */
const forbid = (selector, message) => ({
  create: (context) => ({ [selector]: (node) => context.report({ node, message }) }),
});

export default {
  meta: { name: 'project' },
  rules: {
    'no-spread-of-literal': forbid(
      'ObjectExpression > SpreadElement > ObjectExpression, SpreadElement > ArrayExpression',
      'Spreading a literal has no effect: write its members in place.',
    ),
    'no-current-date': forbid(
      "NewExpression[callee.name='Date'][arguments.length=0]",
      'A simulation has its own clock: take it from src/platform, or as an argument.',
    ),
  },
};
