// The toolkit is linked here. This loads it like an installed one, instead of transforming every module.
export default { test: { server: { deps: { external: [/dist\/conformance/] } } } };
