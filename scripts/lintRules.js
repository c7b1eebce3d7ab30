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
    // A constructor and a field that is only declared have no other spelling.
    'no-private-keyword': forbid(
      "[accessibility='private']:not([kind='constructor'], [declare=true])",
      'Write a private member as #name.',
    ),
    'no-lenient-text': forbid(
      [
        "NewExpression[callee.name='TextDecoder']",
        'CallExpression:matches([callee.name=/^readFile/], [callee.property.name=/^readFile/]) Literal[value=/^utf-?8$/]',
      ].join(', '),
      "A lenient decoder merges different strings. Read a user's file through utf8.ts.",
    ),
    'no-current-date': forbid(
      "NewExpression[callee.name='Date'][arguments.length=0]",
      'A simulation has its own clock: take it from src/platform, or as an argument.',
    ),
  },
};
