//! A replicated log under "bisim fuzz": Paxos, with the whole log in each message.
//! Replace Replica with a wrapper around your own node.

mod bisim;

use bisim::{Call, Cluster, Context, Node};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// A log, and the ballot in which it was proposed. The log of one ballot only grows.
#[derive(Clone, Debug, Default)]
struct Proposal {
    ballot: usize,
    log: Vec<u64>,
}

#[derive(Clone, Debug)]
enum Message {
    Prepare { ballot: usize },
    Promise { ballot: usize, accepted: Proposal },
    Accept { proposal: Proposal, decided: usize },
    Accepted { ballot: usize, length: usize },
}

#[derive(Default)]
struct Disk {
    promised: usize,
    accepted: Proposal,
}

#[derive(Default)]
struct Replica {
    /// The ballot of this node's latest campaign, and the answers to it.
    ballot: usize,
    promises: BTreeMap<usize, Proposal>,
    lengths: BTreeMap<usize, usize>,
    /// Set once a majority has promised.
    log: Option<Vec<u64>>,
    decided: Vec<u64>,
    calls: BTreeMap<u64, Call>,
}

fn rank(proposal: &Proposal) -> (usize, usize) {
    (proposal.ballot, proposal.log.len())
}

fn broadcast(context: &mut Context<Replica>, message: Message) {
    for to in 0..context.node_count {
        context.send(to, message.clone());
    }
}

impl Replica {
    fn campaign(&mut self, context: &mut Context<Self>) -> bool {
        let count = context.node_count;
        self.ballot = (context.disk.promised / count + 1) * count + context.index;
        context.disk.promised = self.ballot;
        self.promises.clear();
        self.lengths.clear();
        self.log = None;
        broadcast(context, Message::Prepare { ballot: self.ballot });
        true
    }

    fn replicate(&mut self, context: &mut Context<Self>) -> bool {
        let Some(log) = self.log.clone() else { return false };
        let proposal = Proposal { ballot: self.ballot, log };
        broadcast(context, Message::Accept { proposal, decided: self.decided.len() });
        true
    }

    fn write(&mut self, context: &mut Context<Self>, value: u64, call: Call) -> bool {
        let Some(log) = &mut self.log else { return false };
        log.push(value);
        self.calls.insert(value, call);
        self.replicate(context)
    }

    fn decide(&mut self, context: &mut Context<Self>, log: &[u64], length: usize) {
        for &value in log.iter().take(length).skip(self.decided.len()) {
            self.decided.push(value);
            if let Some(call) = self.calls.remove(&value) {
                context.ok(call, ());
            }
        }
    }
}

impl Node for Replica {
    type Message = Message;
    type Disk = Disk;

    fn start(_: &mut Context<Self>) -> Self {
        Replica::default()
    }

    fn receive(&mut self, context: &mut Context<Self>, from: usize, message: Message) {
        let majority = context.node_count / 2 + 1;
        match message {
            Message::Prepare { ballot } if ballot >= context.disk.promised => {
                context.disk.promised = ballot;
                let accepted = context.disk.accepted.clone();
                context.send(from, Message::Promise { ballot, accepted });
            }
            Message::Promise { ballot, accepted }
                if ballot == self.ballot && self.log.is_none() =>
            {
                self.promises.insert(from, accepted);
                if self.promises.len() == majority {
                    // To see a failure, change max_by_key to min_by_key: the leader then loses writes.
                    let latest = self.promises.values().max_by_key(|each| rank(each));
                    self.log = latest.map(|each| each.log.clone());
                    self.replicate(context);
                }
            }
            Message::Accept { proposal, decided } if proposal.ballot >= context.disk.promised => {
                let (ballot, length) = rank(&proposal);
                self.decide(context, &proposal.log, decided);
                context.disk.promised = ballot;
                if (ballot, length) > rank(&context.disk.accepted) {
                    context.disk.accepted = proposal;
                }
                context.send(from, Message::Accepted { ballot, length });
            }
            Message::Accepted { ballot, length } if ballot == self.ballot => {
                self.lengths.insert(from, length);
                let holders = self.lengths.values().filter(|&&each| each >= length).count();
                if let Some(log) = self.log.clone().filter(|_| holders >= majority) {
                    self.decide(context, &log, length);
                }
            }
            _ => {}
        }
        if context.disk.promised > self.ballot {
            (self.ballot, self.log) = (0, None);
        }
    }

    fn view(&self, context: &Context<Self>) -> Value {
        json!({ "promised": context.disk.promised, "decided": self.decided, "applied": self.decided })
    }
}

fn main() -> std::io::Result<()> {
    let cluster = Cluster::<Replica> {
        rules: Some("log"),
        timers: vec![("heartbeat", Replica::replicate)],
        timeouts: vec![("election", Replica::campaign)],
        write: Some(Replica::write),
        restarts: true,
        ..Cluster::new("paxos")
    };
    cluster.serve()
}
