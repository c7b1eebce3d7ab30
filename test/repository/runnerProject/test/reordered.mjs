import cluster from './cluster.mjs';

export default { ...cluster, receive: (node, _from, list) => void (node.applied = list) };
