//! A deposed leader confirms a read with a response that is older than the read, if the network
//! duplicates a follower's ReadIndex request. This program does not use Bisim.

use raft::prelude::*;
use raft::storage::MemStorage;

struct Cluster {
    nodes: Vec<RawNode<MemStorage>>,
    reads: Vec<ReadState>,
}

impl Cluster {
    /// Delivers messages until all nodes are idle, and returns those that `is_held` has kept back.
    fn run(&mut self, mut is_held: impl FnMut(&Message) -> bool) -> Vec<Message> {
        let mut held = Vec::new();
        while let Some(node) = self.nodes.iter_mut().find(|node| node.has_ready()) {
            let mut ready = node.ready();
            node.store().wl().append(ready.entries()).unwrap();
            self.reads.extend(ready.take_read_states());
            let mut messages = [ready.take_messages(), ready.take_persisted_messages()].concat();
            messages.extend(node.advance(ready).take_messages());
            node.advance_apply();
            for message in messages {
                if is_held(&message) {
                    held.push(message);
                } else {
                    self.nodes[message.to as usize - 1].step(message).unwrap();
                }
            }
        }
        held
    }
}

fn main() {
    let logger = slog::Logger::root(slog::Discard, slog::o!());
    let store = || MemStorage::new_with_conf_state((vec![1, 2, 3], vec![]));
    let nodes = (1..=3).map(|id| RawNode::new(&Config::new(id), store(), &logger).unwrap()).collect();
    let mut cluster = Cluster { nodes, reads: Vec::new() };
    cluster.nodes[0].campaign().unwrap();
    cluster.run(|_| false);

    // Node 2 reads. Its request is duplicated, and the response of node 3 to the heartbeat is late.
    let mut duplicate = None;
    cluster.nodes[1].read_index(b"first".to_vec());
    let late = cluster.run(|message| {
        if message.get_msg_type() == MessageType::MsgReadIndex {
            duplicate = Some(message.clone());
        }
        message.from == 3
    });

    // Nodes 2 and 3 commit a write in a new term.
    let is_cut_off = |message: &Message| message.from == 1 || message.to == 1;
    cluster.nodes[1].campaign().unwrap();
    cluster.run(is_cut_off);
    cluster.nodes[1].propose(Vec::new(), b"new".to_vec()).unwrap();
    cluster.run(is_cut_off);
    let written = cluster.nodes[1].raft.raft_log.committed;

    cluster.nodes[0].read_index(b"second".to_vec());
    for message in duplicate.into_iter().chain(late) {
        cluster.nodes[0].step(message).unwrap();
    }
    cluster.run(is_cut_off);
    let is_stale = cluster.reads.iter().any(|read| read.request_ctx == b"second" && read.index < written);
    assert_eq!(is_stale, false, "the read misses a committed write");
}
